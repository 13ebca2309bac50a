import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createTargetWorld } from '../../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

it.each(['staging', 'prod'])('doctor %s examines that ensemble or remote, whatever the variables say', async (name) => {
  const { contact } = await createTargetWorld();
  expect((await contact(`ZKD_CONNECT=other ZKD_CLUSTER=zk doctor ${name}`)).probed).toEqual([name]);
});

it.each([
  ['missing', 3],
  ['staging --cluster zk', 2],
  ['staging --connect other', 2],
])('doctor %s exits with %i', async (line, exitCode) => {
  const { contact } = await createTargetWorld();
  expect(await contact(`doctor ${line}`)).toMatchObject({ exitCode, probed: [] });
});
