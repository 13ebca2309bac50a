import { describe, expect, it, vi } from 'vitest';
import { describeCurrentProcess } from '../../../../../src/cluster/index.js';
import { takeTurn } from '../../../../../src/services/compose/zookeeper/index.js';
import { FakeEngine } from '../../../../fakes/fake-engine.js';

function createContext() {
  const observer = { start: vi.fn(), end: vi.fn(), update: vi.fn(), warn: vi.fn() };
  return { engine: new FakeEngine(), observer, signal: new AbortController().signal, timeoutMs: 1 };
}

describe('the runs for a compose project', () => {
  it('take turns if they start at the same time, and leave no volume', async () => {
    const context = createContext();
    const events: string[] = [];
    const run = async (): Promise<void> => {
      const end = await takeTurn('shop', context);
      events.push('start');
      await context.engine.listVolumes({});
      events.push('end');
      await end();
    };
    await Promise.all([run(), run()]);
    expect(events).toEqual(['start', 'end', 'start', 'end']);
    expect(await context.engine.listVolumes({})).toEqual([]);
  });

  it('wait neither for another project nor for a killed run', async () => {
    const context = createContext();
    const killed = { ...(await describeCurrentProcess(context.engine)), pid: 2 ** 22 + 1 };
    await context.engine.createVolume('killed', { 'zkd.turn': 'shop', 'zkd.used-by': JSON.stringify(killed) });
    await takeTurn('other', context);
    await takeTurn('shop', context);
    expect(context.observer.start).not.toHaveBeenCalled();
  });

  it('give up on a run of another machine after the timeout', async () => {
    const context = createContext();
    const distant = { ...(await describeCurrentProcess(context.engine)), host: 'elsewhere', isEngineHost: false };
    await context.engine.createVolume('distant', { 'zkd.turn': 'shop', 'zkd.used-by': JSON.stringify(distant) });
    await expect(takeTurn('shop', context)).rejects.toMatchObject({ code: 'timeout' });
  });
});
