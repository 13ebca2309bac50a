import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createRemoteWorld } from '../../support/worlds/remote-world.js';

useFakeHostPorts();

it('remote rm removes only that remote, and exits with 3 for an unknown one', async () => {
  const { run, prepare, listed } = await createRemoteWorld();
  await prepare('remote:add', 'prod --connect zk1');
  await prepare('remote:add', 'staging --connect zk2');
  await prepare('remote:rm', 'prod');
  expect(await listed()).toMatchObject([{ name: 'staging' }]);
  expect((await run('remote:rm', 'prod')).exitCode).toBe(3);
  expect((await run('remote:rm', 'constructor')).exitCode).toBe(3);
});
