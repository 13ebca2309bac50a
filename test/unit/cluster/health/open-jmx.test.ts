import { describe, expect, it } from 'vitest';
import type { ExplicitSettings } from '../../../../src/cluster/model/settings.js';
import { readStatus } from '../../../../src/cluster/health/status/status.js';
import type { ContainerSpec } from '../../../../src/engine/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../../fakes/intercepted-engine.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const MEBIBYTE = 1024 ** 2;

/** Creates an ensemble with a large heap as earlier releases did. */
async function earlierEnsemble(overrides: ExplicitSettings = {}): Promise<World> {
  let isEarlierRelease = true;
  const world = createWorld((engine) =>
    interceptEngine(engine, ({ method, args: [spec] }) => {
      if (isEarlierRelease && method === 'createContainer')
        Reflect.deleteProperty((spec as ContainerSpec).env ?? {}, 'JMXDISABLE');
    }),
  );
  await world.up({ explicitSettings: { heapBytes: 2048 * MEBIBYTE, ...overrides }, timeoutMs: 10_000 });
  isEarlierRelease = false;
  world.progressLines.length = 0;
  return world;
}

const warningsOf = async ({ engine, zooKeeper }: World): Promise<string[]> =>
  ((await readStatus(engine, 'zk', zooKeeper.probe)).warnings ?? []).map(String);
const jmxLines = ({ progressLines }: World): string[] => progressLines.filter((line) => line.includes('JMX'));

describe('members with the JMX port of an earlier release', () => {
  const WARNING = /JMX port of members 1, 2, 3\. .*: zkd cluster up zk --heap 2047m$/;

  it('are left alone by up, which warns like status', async () => {
    const world = await earlierEnsemble();
    expect(await world.up()).toMatchObject({ changed: false });
    expect(jmxLines(world)).toEqual([expect.stringMatching(WARNING)]);
    expect(await warningsOf(world)).toEqual([expect.stringMatching(WARNING)]);
  });

  it('keep the port after a restart, and close it with the suggested change', async () => {
    const world = await earlierEnsemble();
    await world.restart();
    expect(await warningsOf(world)).toHaveLength(1);
    await world.up({ explicitSettings: { heapBytes: 2047 * MEBIBYTE } });
    expect(jmxLines(world)).toEqual([]);
    expect(await warningsOf(world)).toEqual([]);
  });

  it('close the port in a key rotation, which therefore does not warn', async () => {
    const world = await earlierEnsemble({ secure: true });
    await world.up({ rotateKeys: true, yes: true, timeoutMs: 10_000 });
    expect(jmxLines(world)).toEqual([]);
    expect(await warningsOf(world)).toEqual([]);
  });

  it('are reported without the members that joined later', async () => {
    const world = await earlierEnsemble();
    await world.up({ explicitSettings: { size: 5 }, yes: true });
    expect(await warningsOf(world)).toEqual([expect.stringMatching(WARNING)]);
  });

  it('get a warning about their data if a replacement would lose it', async () => {
    const world = await earlierEnsemble({ size: 1, ephemeral: true });
    expect(await warningsOf(world)).toEqual([expect.stringMatching(/loses the data .* --accept-data-loss$/)]);
  });
});
