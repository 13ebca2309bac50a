import { describe, expect, it } from 'vitest';
import { chooseReaderImage } from '../../../../src/operations/data/sources/temporary-image.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';

async function countPulls(engine: FakeEngine): Promise<number> {
  const observer = { start() {}, update() {}, end() {}, warn() {} };
  engine.onPull = () => ({});
  await chooseReaderImage(engine, { observer, signal: new AbortController().signal });
  return engine.calls.filter(({ method }) => method === 'pullImage').length;
}

describe('the image that reads a volume', () => {
  it('is not pulled if the engine has a fallback image', async () => {
    const engine = new FakeEngine();
    engine.addImage('zkd/zookeeper:3.9', { labels: { 'zkd.zookeeper.version': '3.9.3' } });
    expect(await countPulls(engine)).toBe(0);
  });

  it('is pulled if the engine has none', async () => {
    expect(await countPulls(new FakeEngine())).toBe(1);
  });
});
