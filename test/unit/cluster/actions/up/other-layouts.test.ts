/**
 * zkd does not change an ensemble in which one resource has the layout version of another release.
 * test/commands/cluster/shared/other-version.test.ts covers the ensembles that have only such resources.
 */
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

describe.each(Object.entries(COMMANDS))('%s', (_, command) => {
  it('rejects a single volume of another layout among its own', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    await world.engine.createVolume('zkd-zk-1-snapshots', LATER_LAYOUT);
    const before = await world.inventory();
    expect(await failureOf(command(world))).toMatchObject({ code: 'refused', details: { schema: '3', known: '9' } });
    expect(await world.inventory()).toEqual(before);
  });
});
