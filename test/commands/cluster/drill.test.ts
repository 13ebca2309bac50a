import { expect, it } from 'vitest';
import { renderJunit } from '../../../src/cli/render/drill.js';
import { longestGap, notRunResult } from '../../../src/cluster/drill/scenarios.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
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
