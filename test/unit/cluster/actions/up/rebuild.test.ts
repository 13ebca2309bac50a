import { expect, it } from 'vitest';
import { readStatus } from '../../../../../src/cluster/index.js';
import { dataOf, LOG, putData, SNAPSHOT } from '../../../../fakes/fake-data.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../../support/failure-of.js';
import { useQuickTime } from '../../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

/** Member 1 lacks the only znode. */
async function diverged(): Promise<World> {
  const world = createWorld();
  await world.up();
  world.zooKeeper.write('zk', 'precious');
  const first = world.engine.container('zkd-zk-1');
  putData(first, { ...dataOf(first), znodes: [] });
  return world;
}

const statusOf = ({ engine, zooKeeper }: World) => readStatus(engine, 'zk', zooKeeper.probe);

it('a rebuild names the volume of the old files, which only --volumes removes', async () => {
  const world = await diverged();
  const before = await world.inventory();
  const { plan } = await world.up({ rebuild: [1], dryRun: true });
  expect(await world.inventory()).toEqual(before);
  await world.up({ rebuild: [1] });
  expect((await statusOf(world)).healthy).toBe(true);
  await world.down();
  expect(await world.inventory()).toContain(`volume ${/zkd-zk-1-old-\w+/.exec(plan.join())?.[0]}`);
  await world.down({ volumes: true });
  expect(await world.inventory()).toEqual([]);
});

it.each([
  [[2], 'refused'],
  [[1, 2], 'refused'],
  [[9], 'not-found'],
])('a rebuild of %j changes nothing: %s', async (rebuild, code) => {
  const world = await diverged();
  const before = await world.inventory();
  expect(await failureOf(world.up({ rebuild }))).toMatchObject({ code });
  expect(await world.inventory()).toEqual(before);
});

it('files that cannot be copied are left in place', async () => {
  const world = await diverged();
  world.engine.onExec = () => ({ exitCode: 1, stderr: Buffer.from('No space left on device') });
  expect((await failureOf(world.up({ rebuild: [1] }))).message).toContain('they were left in place: No space');
  expect(world.engine.container('zkd-zk-1').files.get(LOG)).toBeDefined();
});

it('no member joins while one has diverged data', async () => {
  const world = await diverged();
  const { suggestions } = await failureOf(world.up({ explicitSettings: { size: 5 } }));
  expect(suggestions).toEqual(['zkd cluster up zk --rebuild 1']);
  expect((await statusOf(world)).cluster.members).toHaveLength(3);
});

it('containers with diverged data are kept after a failed up', async () => {
  const world = await diverged();
  await world.down();
  await failureOf(world.up());
  expect((await statusOf(world)).suggestions).toEqual(['zkd cluster up zk --rebuild 1']);
});

it.each(['up', 'start', 'restart'] as const)('%s does not start an emptied majority', async (command) => {
  const world = await diverged();
  await world.stop();
  for (const id of [1, 2])
    for (const path of [LOG, SNAPSHOT]) world.engine.container(`zkd-zk-${id}`).files.delete(path);
  const before = await world.inventory();
  expect((await failureOf(world[command]())).suggestions).toContain('zkd cluster rescue zk');
  expect(await world.inventory()).toEqual(before);
});

it('a restart without containers reports that they no longer exist', async () => {
  const world = await diverged();
  await world.down();
  expect((await failureOf(world.restart())).message).toBe(
    'The containers of members 1, 2, 3 of ensemble "zk" no longer exist',
  );
});
