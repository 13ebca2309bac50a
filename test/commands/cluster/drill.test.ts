import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { renderJunit } from '../../../src/cli/render/cluster/drill.js';
import { longestGap, notRunResult } from '../../../src/cluster/drill/scenarios.js';
import { describeCurrentProcess } from '../../../src/cluster/observe/process-owner.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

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

describe('the report of a failed drill', () => {
  const FAILING = ['zk', '--yes', '--scenario', 'kill-leader', '--wait-ready', '--', 'false'];

  it('has a column for the time until all members were in sync, and suggests a trace', async () => {
    const world = createWorld();
    await world.up();
    const { stdout, stderr } = await runCommand('cluster:drill', FAILING, world);
    expect(stdout).toMatch(/OUTAGE +IN SYNC AFTER +ACKNOWLEDGED/);
    expect(stderr).toContain('next: zkd cluster trace zk');
  });

  it('suggests no trace of an ensemble that cluster run will remove', async () => {
    const world = createWorld();
    await world.up({ owner: JSON.stringify(await describeCurrentProcess(world.engine)) });
    const { exitCode, stderr } = await runCommand('cluster:drill', FAILING, world);
    expect(exitCode).toBe(10);
    expect(stderr).not.toContain('cluster trace');
  });
});

it('drill says that a test file is not executable', async () => {
  const world = createWorld();
  await world.up();
  const file = fileURLToPath(import.meta.url);
  const args = ['zk', '--yes', '--scenario', 'kill-leader', '--', file];
  const { stderr } = await runCommand('cluster:drill', args, world);
  expect(stderr).toContain(`Cannot run "${file}": the file is not executable`);
});

describe('a drill with a command that exits at once', () => {
  useQuickTime();

  it('warns once, before the second scenario, and does not add that warning to the results', async () => {
    const world = createWorld();
    await world.up();
    const flags = ['--yes', '--json', '--scenario', 'kill-follower,kill-leader', '--hold', '10ms'];
    const { stdout, stderr, exitCode } = await runCommand('cluster:drill', ['zk', ...flags, '--', 'true'], world);
    // The rest of the cause can vary, because the quick clock does not wait for the command.
    const untested: unknown = expect.stringMatching(/^nothing was tested: /);
    const failed = { status: 'failed', causes: expect.arrayContaining([untested]) as unknown };
    expect(JSON.parse(stdout)).toMatchObject({ passed: false, scenarios: [failed, failed] });
    expect(stdout.match(/nothing was tested/g)).toHaveLength(2);
    expect(stderr.match(/^.*nothing was tested/gm)).toEqual(['Warning: kill-follower: nothing was tested']);
    expect(stderr).toMatch(/nothing was tested.*kill-leader/s);
    expect(exitCode).toBe(10);
  });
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
