/** Some commands connect with another timeout than their flags have. For the super user, see znode/restore-target. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createBystanderWorld, type BystanderWorld } from '../support/worlds/bystander-world.js';

useFakeHostPorts();

let world: BystanderWorld;
beforeEach(async () => {
  world = await createBystanderWorld();
});

async function readFirstTimeout(line: string) {
  const { sessions } = await world.succeed(`${line} --cluster zk`);
  return sessions[0]?.timeoutMs;
}

describe('a command whose --timeout limits its whole work', () => {
  it.each(['lb:up web --name zk-lb', 'containers:undrain zk-web', 'znode:wait /zkd'])(
    'waits at most 10 s for a connection, and less with a shorter limit: %s',
    async (line) => {
      expect(await readFirstTimeout(`${line} --timeout 5m`)).toBe(10_000);
      expect(await readFirstTimeout(`${line} --timeout 3s`)).toBe(3000);
    },
  );
});

it('containers run waits only briefly to find the agent', async () => {
  expect(await readFirstTimeout('containers:run --service web --port 80 --name zk-web web:1')).toBe(3000);
});
