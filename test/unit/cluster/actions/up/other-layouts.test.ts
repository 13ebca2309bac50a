/** zkd does not change resources whose labels have the layout version of another release. */
import { describe, expect, it } from 'vitest';
import { readEnvironment } from '../../../../../src/cluster/observe/environment.js';
import { listMembers } from '../../../../../src/cluster/health/status/list-members.js';
import { readStatus } from '../../../../../src/cluster/health/status/status.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../../support/failure-of.js';

useFakeHostPorts();

const LATER_LAYOUT = { 'zkd.schema': '3', 'zkd.cluster': 'zk', 'zkd.ensemble': 'c0ffee' };

const COMMANDS: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  up: (world) => world.up(),
  'up --dry-run': (world) => world.up({ dryRun: true }),
  run: (world) => world.up({ mode: 'run' }),
  'down --volumes --force': (world) => world.down({ volumes: true, force: true }),
  'rm --volumes --force': (world) => world.rm({ volumes: true, force: true }),
  ps: ({ engine }) => listMembers(engine, 'zk'),
  env: ({ engine }) => readEnvironment(engine, 'zk'),
  status: ({ engine, zooKeeper }) => readStatus(engine, 'zk', zooKeeper.probe),
};

const RESOURCES: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  container: ({ engine }) =>
    engine.createContainer({
      name: 'zkd-zk-1',
      image: 'zookeeper:3.9',
      labels: { ...LATER_LAYOUT, 'zkd.member': '1' },
    }),
  volume: ({ engine }) => engine.createVolume('zkd-zk-1-data', LATER_LAYOUT),
  network: ({ engine }) => engine.createNetwork({ name: 'zkd-zk', labels: LATER_LAYOUT }),
};

describe.each(Object.entries(COMMANDS))('%s', (_, command) => {
  it.each(Object.entries(RESOURCES))('rejects a %s of another layout, and changes nothing', async (__, make) => {
    const world = createWorld();
    await make(world);
    const before = await world.inventory();
    expect(await failureOf(command(world))).toMatchObject({ code: 'refused', details: { schema: '3', known: '8' } });
    expect(await world.inventory()).toEqual(before);
  });

  it('also rejects a single volume of another layout among its own', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    await world.engine.createVolume('zkd-zk-1-snapshots', LATER_LAYOUT);
    const before = await world.inventory();
    expect(await failureOf(command(world))).toMatchObject({ code: 'refused', details: { schema: '3', known: '8' } });
    expect(await world.inventory()).toEqual(before);
  });
});
