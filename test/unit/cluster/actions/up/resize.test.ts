/** Members that join and leave a running ensemble. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../../support/failure-of.js';
import { useQuickTime } from '../../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

const TIMEOUT = { timeoutMs: 20_000 };

async function createEnsemble(size: number, observers = 0): Promise<World> {
  const world = createWorld();
  await world.up({ ...TIMEOUT, explicitSettings: { size, observers } });
  return world;
}

const resize = (world: World, size: number, overrides = {}) =>
  world.up({ ...TIMEOUT, explicitSettings: { size }, ...overrides });

const idsOf = async (world: World): Promise<string[]> =>
  (await world.inventory()).flatMap((line) => /^container zkd-zk-(\d+) running$/.exec(line)?.[1] ?? []);

describe('an ensemble that grows from three members to five', () => {
  it('gets two more, which join when they have the data', async () => {
    const world = await createEnsemble(3);
    const { cluster, changed, plan } = await resize(world, 5);
    expect(plan).toMatchInlineSnapshot(`
      [
        "save which members join and leave (revision 2)",
        "create member 4 (participant, zkd-zk-4, 127.0.0.1:2184): joins the ensemble",
        "start member 4 and wait until it has the data",
        "create member 5 (participant, zkd-zk-5, 127.0.0.1:2185): joins the ensemble",
        "start member 5 and wait until it has the data",
        "add members 4, 5 to the configuration of all servers",
        "save the new members (revision 3)",
      ]
    `);
    expect(changed).toBe(true);
    expect(cluster).toMatchObject({
      size: 5,
      connect: '127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183,127.0.0.1:2184,127.0.0.1:2185',
    });
    expect(await idsOf(world)).toEqual(['1', '2', '3', '4', '5']);
    expect(await resize(world, 5)).toMatchObject({ changed: false, plan: [] });
    expect(await world.up(TIMEOUT)).toMatchObject({ changed: false, plan: [] });
  });
});

describe('a new member', () => {
  it('gets another port if the chosen one is taken before it starts', async () => {
    const world = await createEnsemble(3);
    world.engine.occupyPort(2185);
    const { cluster } = await resize(world, 5);
    expect(cluster?.connect).toBe('127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183,127.0.0.1:2184,127.0.0.1:2186');
  });

  it('does not get the port of a stopped member of another ensemble', async () => {
    const world = await createEnsemble(3);
    await world.up({ ...TIMEOUT, name: 'other', explicitSettings: { clientPort: 2184 } });
    await world.engine.stopContainer('zkd-other-1', { timeoutMs: 1 });
    const { cluster } = await resize(world, 5);
    expect(cluster?.connect).toMatch(/:2183,127.0.0.1:2187,127.0.0.1:2188$/);
  });
});

describe('an ensemble that shrinks from five members to three', () => {
  it('needs consent', async () => {
    const world = await createEnsemble(5);
    const failure = await failureOf(resize(world, 3));
    expect(failure).toMatchObject({ code: 'refused', details: { removed: [4, 5], override: '--yes' } });
    expect(await idsOf(world)).toHaveLength(5);
  });

  it('removes the members with the highest ids, the leader last, and does not reuse their ids', async () => {
    const world = await createEnsemble(5);
    const { plan, cluster } = await resize(world, 3, { yes: true });
    expect(plan).toMatchInlineSnapshot(`
      [
        "save which members join and leave (revision 2)",
        "remove members 4, 5 from the configuration of all servers",
        "remove container zkd-zk-4",
        "remove container zkd-zk-5",
        "save the new members (revision 3)",
      ]
    `);
    expect(cluster?.size).toBe(3);
    expect(await idsOf(world)).toEqual(['1', '2', '3']);
    expect(await world.inventory()).toContain('volume zkd-zk-5-data');
    await resize(world, 4);
    expect(await idsOf(world)).toEqual(['1', '2', '3', '6']);
  });
});

it('a leader that leaves is stopped as soon as others lead, since its clients cannot write', async () => {
  const world = await createEnsemble(3);
  const { engine, zooKeeper } = world;
  expect(zooKeeper.leader('zk')).toBe(3);
  const exec = engine.exec.bind(engine);
  const stop = engine.stopContainer.bind(engine);
  let changedAt = Infinity;
  engine.exec = async (...call) => {
    const result = await exec(...call);
    changedAt = performance.now();
    // zkCli.sh exits long after the servers have made the change.
    await sleep(10_000);
    return result;
  };
  let stoppedAt = Infinity;
  engine.stopContainer = (...call) => {
    stoppedAt = performance.now();
    return stop(...call);
  };
  await resize(world, 2, { yes: true });
  expect(stoppedAt - changedAt).toBeLessThan(1000);
  expect(await idsOf(world)).toEqual(['1', '2']);
});

it('a single member restarts once before others can join, which needs consent', async () => {
  const world = await createEnsemble(1);
  expect(await failureOf(resize(world, 3))).toMatchObject({ code: 'refused' });
  const { cluster, outages } = await resize(world, 3, { yes: true });
  expect(cluster?.size).toBe(3);
  expect(outages).toMatchObject([{ member: 1 }]);
});
