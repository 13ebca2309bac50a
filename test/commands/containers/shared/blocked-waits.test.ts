/** A wait for records says what blocks it while it is still waiting. */
import { beforeEach, expect, it } from 'vitest';
import type { RunOptions } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { startAgent } from '../../../support/worlds/registry-agent.js';
import { createRegistryWorld, type RegistryWorld } from '../../../support/worlds/registry-world.js';

// Before an agent runs, the only timer is the timeout of the wait.
useQuickTime({ maxJumpMs: 100 });

const NO_AGENT = /^Warning: No agent is running.*: zkd containers agent --explicit --detach/gm;
const RUN = ['--service', 'web', '--port', '80', '--network', 'app', 'web:1'];

let world: RegistryWorld;
beforeEach(async () => {
  world = await createRegistryWorld();
  world.engine.addImage('web:2');
});

/** Follows the advice of the warning, so the command can succeed only if it warns before its timeout. */
function startAgentAtWarning(): RunOptions {
  let isStarted = false;
  return {
    onOutput({ stderr }) {
      if (isStarted || !stderr.match(NO_AGENT)) return;
      isStarted = true;
      startAgent(world);
    },
  };
}

it.each([
  ['run', [...RUN, '--wait']],
  ['resolve', ['web', '--wait']],
  ['rollout', ['web', '--image', 'web:2']],
  ['rollout', ['web', '--image', 'web:2', '--order', 'stop-first']],
  ['rollout', ['web', '--replicas', '2']],
])('containers %s %j names a missing agent once, and succeeds when one starts', async (id, argv) => {
  // With a health check, zkd does not connect to the port.
  world.engine.onStart = ({ id }) => world.engine.setHealth(id, 'healthy');
  await world.run('run', RUN);
  const { exitCode, stderr } = await world.run(id, [...argv, '--timeout', '10s'], startAgentAtWarning());
  expect(exitCode, stderr).toBe(0);
  expect(stderr.match(NO_AGENT)).toHaveLength(1);
});

it('containers run --wait has no warning if an agent is running', async () => {
  startAgent(world);
  await world.run('run', [...RUN, '--wait']);
  const { exitCode, stderr } = await world.run('run', [...RUN, '--wait', '--replicas', '2']);
  expect(exitCode).toBe(0);
  expect(stderr).not.toContain('Warning');
});

it('containers run --wait names a drained container before its timeout', async () => {
  startAgent(world);
  await world.run('run', [...RUN, '--wait']);
  await world.run('drain', ['web-1']);
  const { stderr } = await world.run('run', [...RUN, '--wait']);
  expect(stderr.match(/^Warning: web-1 is not ready yet: it is drained$/gm)).toHaveLength(1);
});

it("the error of a wait quotes a container's log and health check without its secret variables", async () => {
  startAgent(world);
  world.engine.onStart = ({ id, name }) => {
    world.engine.log(name, 'login with hunter2-db failed');
    world.engine.setHealth(id, 'unhealthy', 'rejected hunter2-db');
  };
  const flags = ['--env', 'DB_PASS=hunter2-db', '--health-cmd', 'check', '--wait', '--timeout', '3s'];
  const { stdout } = await world.run('run', [...RUN, ...flags, '--json']);
  expect(stdout).toContain('login with <redacted> failed');
  expect(stdout).toContain('rejected <redacted>');
  expect(stdout).not.toContain('hunter2');
});

it('the error of a wait redacts the output of a health check before it selects the last line', async () => {
  startAgent(world);
  world.engine.onStart = ({ id }) => world.engine.setHealth(id, 'unhealthy', 'rejected password:\nhunter2\n');
  const { stdout } = await world.run('run', [...RUN, '--health-cmd', 'check', '--wait', '--timeout', '3s', '--json']);
  expect(stdout).toContain('health check: <redacted>');
});
