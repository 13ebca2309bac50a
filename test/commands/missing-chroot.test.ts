/** A command that fails because its chroot is missing says so. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createTargetWorld, ZK } from '../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

it.each([
  ['znode ls /', 3],
  ['znode create /a/b --parents', 3],
  ['znode wait / --timeout 1s', 7],
  ['config ls', 0],
  ['containers ls', 0],
  ['config get shop/a', 3],
  ['config exec shop -- true', 3],
  ['lock inspect', 3],
  ['lock run /a -- true', 3],
  ['containers resolve web', 3],
  ['containers agent --once', 3],
  ['containers rm web --force', 3],
  [`znode cp /app /b --connect ${ZK} --to-connect ${ZK}/jobs/7`, 9],
])('"%s" names the chroot, and does not say that "/" is missing', async (line, exitCode) => {
  const world = await createTargetWorld();
  const result = await world.contact(`ZKD_CONNECT=${ZK}/jobs/7 ${line}`);
  expect(result.stderr).toContain('The chroot "/jobs/7" of the connection string does not exist');
  expect(result.stderr).not.toContain('"/" does not exist');
  expect(result.exitCode).toBe(exitCode);
});

it('a copy still creates a chroot whose parent exists', async () => {
  const world = await createTargetWorld();
  expect(await world.contact(`znode cp /app / --connect ${ZK} --to-connect ${ZK}/copy`)).toMatchObject({ exitCode: 0 });
});

it('a missing key is not blamed on a chroot that exists', async () => {
  const world = await createTargetWorld();
  expect((await world.contact(`config get shop/a --connect ${ZK}/app`)).stderr).not.toContain('chroot');
});
