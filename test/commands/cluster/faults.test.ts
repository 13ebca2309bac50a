/** Tests what `fault`, `drill` and `run` reject, and which ensembles `run` considers abandoned. */
import { expect, it } from 'vitest';
import { renderJunit } from '../../../src/cli/render/drill.js';
import { longestGap, notRunResult } from '../../../src/cluster/drill/scenarios.js';
import { listClusters } from '../../../src/cluster/index.js';
import { describeCurrentProcess, type ProcessOwner } from '../../../src/cluster/observe/process-owner.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

it.each([
  ['fault kill leader', 2, 'No ensemble specified'],
  ['heal', 2, 'No ensemble specified'],
  ['drill --yes', 2, 'No ensemble specified'],
  ['drill zk', 2, '--yes'],
  ['drill zk --yes --scenario kill-all', 2, 'kill-leader'],
  ['drill zk --yes --junit /dev/null/x', 2, '--junit'],
  ['drill zk --yes --', 2, 'No command'],
  ['drill zk --yes --wait-ready', 2, '--wait-ready requires a command'],
  ['fault kill --cluster zk', 2, 'A target is required'],
  ['fault kill boss --cluster zk', 2, '"boss"'],
  ['fault kill 9 --cluster zk', 3, 'no member 9'],
  ['fault kill 1 --cluster other', 3, 'does not exist'],
  ['fault pause 1 --for 1s --cluster zk', 2, '--for'],
  ['fault kill 1 --container a --cluster zk', 2, '--container'],
  ['fault expire 1 --cluster zk', 2, 'clients'],
  ['fault isolate 1 --cluster zk', 12, 'perl'],
  ['run zk -- true', 4, 'zk'],
  ['run --logs here', 2, '--logs'],
  ['run --', 2, 'No command'],
  ['trace --from-dir /dev/null', 2, '--export'],
])('cluster %s exits with %i and changes nothing', async (line, exitCode, text) => {
  const world = createWorld();
  await world.up();
  const before = await world.engine.listContainers({});
  const [verb, ...argv] = line.split(' ');
  expect(await runCommand(`cluster:${verb}`, argv, world)).toMatchObject({
    exitCode,
    stderr: expect.stringContaining(text) as string,
  });
  expect(await world.engine.listContainers({})).toEqual(before);
});

it.each([
  ['kill', 'exited'],
  ['pause', 'paused'],
])('repeating "fault %s majority" affects the same two members, and heal ends the fault', async (fault, state) => {
  const world = createWorld();
  await world.up();
  const states = async () => (await world.engine.listContainers({})).map((container) => container.state).sort();
  for (const _ of [1, 2]) await runCommand('cluster:fault', [fault, 'majority'], world, { env: { ZKD_CLUSTER: 'zk' } });
  expect(await states()).toEqual([state, state, 'running']);
  for (const changed of [true, false])
    expect(await runJson('cluster:heal', ['zk'], world)).toMatchObject({ exitCode: 0, document: { changed } });
  expect(await states()).toEqual(['running', 'running', 'running']);
});

it('drill reports a failed scenario without repeating "failed"', async () => {
  const world = createWorld();
  await world.up();
  const { stderr } = await runCommand(
    'cluster:drill',
    ['zk', '--yes', '--scenario', 'kill-leader', '--wait-ready', '--', 'false'],
    world,
  );
  expect(stderr).toMatch(/^Failed while running scenario kill-leader \([^)]+\)$/m);
});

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

it.each([
  [[], 100],
  [[-500, 10, 70, 80], 60],
  [[90], 90],
  [[5, 900], 95],
])('with writes at %j, the outage is %i ms', (timestamps, gap) => expect(longestGap(timestamps, 0, 100)).toBe(gap));

it('the JUnit report escapes a cause', () => {
  const scenarios = [notRunResult({ name: 'expire', kind: 'expire' }, '"/><a>&\u0000')];
  expect(renderJunit({ cluster: 'zk', scenarios, tookMs: 1 })).toContain(
    String.raw`<skipped message="&#34;/&#62;&#60;a&#62;&#38;\u0000"/>`,
  );
});
