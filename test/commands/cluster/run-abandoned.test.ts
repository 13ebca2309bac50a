import { expect, it } from 'vitest';
import { listClusters } from '../../../src/cluster/index.js';
import { describeCurrentProcess, type ProcessOwner } from '../../../src/cluster/observe/process-owner.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const NO_PROCESS = 2 ** 30;

it.each<[string, Partial<ProcessOwner> | undefined, string[]]>([
  ['has ended', { pid: NO_PROCESS }, []],
  ['runs, and has stored no start time', { startedAt: null }, ['zk']],
  ['was in a container that is gone', { namespace: 'other', container: 'f'.repeat(64) }, []],
  ['runs', {}, ['zk']],
  ['is on another machine', { pid: NO_PROCESS, boot: 'other', isEngineHost: false }, ['zk']],
  ['has process ids of its own', { pid: NO_PROCESS, namespace: 'other' }, ['zk']],
  ['is a newer zkd', { pid: NO_PROCESS, version: 2 }, ['zk']],
  ['is not named', undefined, ['zk']],
])('cluster run removes another ensemble only if it is abandoned: its owner %s', async (_, owner, remaining) => {
  const world = createWorld();
  await world.up(owner ? { owner: JSON.stringify({ ...(await describeCurrentProcess(world.engine)), ...owner }) } : {});
  const argv = ['--size', '1', '--', '/bin/sh', '-c', '[ "$ZKD_CLUSTER" != zk ] && exit 5'];
  expect(await runCommand('cluster:run', argv, world, { env: { ZKD_CLUSTER: 'zk' } })).toMatchObject({
    exitCode: 5,
    stdout: '',
  });
  expect((await listClusters(world.engine)).map(({ name }) => name)).toEqual(remaining);
});
