import { describe, expect, it } from 'vitest';
import { findBuiltImage } from '../../../../src/engine/images/built-image.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';

const BUILT = { repositories: ['zkd/zookeeper'], versionLabel: 'version' };

/** Each image is its version followed by its references. Later images are newer. */
async function chosenOf(...images: (readonly [string, ...string[]])[]): Promise<string | undefined> {
  const engine = new FakeEngine();
  engine.listImages = async () =>
    images.map(([version, ...references], index) => ({
      id: `sha256:${index}`,
      references,
      labels: { version },
      createdAt: `2026-01-0${index + 1}T00:00:00.000Z`,
    }));
  return (await findBuiltImage(engine, BUILT))?.reference;
}

describe('the fallback image', () => {
  it.each([
    'shop:1',
    'shop/zookeeper:3.9',
    'registry.example/zkd/zookeeper:3.9',
    'zkd/zookeeper:latest',
    'zkd/zookeeper:3.9-shop',
    'zkd/zookeeper:3.9.33',
    'zkd/zookeeper@sha256:3',
  ])('is never %s, which has only inherited the label', async (derived) => {
    expect(await chosenOf(['3.9.3', derived])).toBeUndefined();
    expect(await chosenOf(['3.8.0', 'zkd/zookeeper:3.8'], ['3.9.3', derived])).toBe('zkd/zookeeper:3.8');
  });

  it.each(['localhost/zkd/zookeeper:3.9', 'docker.io/zkd/zookeeper:3.9'])('may be %s on podman', async (reference) => {
    expect(await chosenOf(['3.9.3', reference])).toBe(reference);
  });

  it('has the highest version', async () => {
    expect(await chosenOf(['3.9.6', 'zkd/zookeeper:3.9'], ['3.9.3', 'zkd/zookeeper:3.9.3'])).toBe('zkd/zookeeper:3.9');
  });

  it('has the shorter tag if two images have the same version', async () => {
    expect(await chosenOf(['3.9.3', 'zkd/zookeeper:3.9'], ['3.9.3', 'zkd/zookeeper:3.9.3'])).toBe('zkd/zookeeper:3.9');
  });

  it('is named by the tag of bin/setup if it has several', async () => {
    expect(await chosenOf(['3.9.3', 'a:1', 'zkd/zookeeper:3.9.3', 'zkd/zookeeper:3.9'])).toBe('zkd/zookeeper:3.9');
  });
});
