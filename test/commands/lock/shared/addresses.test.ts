/** A lookup of a lock's owners takes further samples of the addresses only if the first responses leave doubt. */
import { describe, expect, it } from 'vitest';
import type { FourLetterProbe } from '../../../../src/zookeeper/index.js';
import { ownerIn, useLockClients, world } from '../../../support/fixtures/lock-clients.js';
import { enqueue } from '../../../support/worlds/lock-world.js';

useLockClients();

const BALANCER = 'reaches a different server with each connection';

/** Runs a command on the ports 1, 2 and so on. Each sends its queries to these members in turn. */
async function runThrough(routes: readonly (readonly number[])[], id = 'lock:inspect', argv = ['/locks/job']) {
  const ports = world.connect.split(',').map((address) => Number(address.split(':')[1]));
  const turns = routes.map(() => 0);
  const words: string[] = [];
  const probe: FourLetterProbe = (address, word, options) => {
    const route = routes[address.port - 1] ?? [];
    const turn = turns[address.port - 1] ?? 0;
    turns[address.port - 1] = turn + 1;
    words.push(word);
    const member = route[turn % route.length] ?? 0;
    return world.members.probe({ ...address, port: ports[member - 1] ?? 0 }, word, options);
  };
  const queryServer = Object.assign(probe, { roundTrip: world.members.probe.roundTrip });
  const env = { ZKD_CONNECT: routes.map((_, index) => `127.0.0.1:${index + 1}`).join() };
  const result = await world.json(id, argv, { queryServer, env });
  return { ...result, samples: words.filter((word) => word === 'srvr').length };
}

async function holdAtSecondMember(): Promise<void> {
  world.znodes.serverId = 2;
  await enqueue(await world.client('holder'), '/locks/job');
}

const heldBy = (owner: object) => ({ lock: { holders: [{ owner }] } });

describe('the addresses of a lock lookup', () => {
  it('get one sample each if they are different members', async () => {
    await holdAtSecondMember();
    const result = await runThrough([[1], [2], [3]]);
    expect(result).toMatchObject({ samples: 3, stderr: '', document: heldBy(ownerIn('holder')) });
  });

  it.each([
    ['there is only one', [[1, 2, 3]]],
    ['two respond as the same member', [[1, 2, 3], [2], [3]]],
    ['two list the same session', [[1], [2], [3, 2]]],
    [
      "the holder's session is listed for another member",
      [
        [1, 2, 3],
        [2, 3, 1],
      ],
    ],
    ["no list has the holder's session", [[2, 3, 1], [1]]],
  ])('are checked for a balancer if %s', async (_, routes) => {
    await holdAtSecondMember();
    const { stderr, document } = await runThrough(routes);
    expect(stderr).toContain(BALANCER);
    expect(document).toMatchObject(heldBy({ container: { name: 'holder' } }));
  });

  it('are always checked for a balancer before a lock is broken', async () => {
    await holdAtSecondMember();
    const { stderr } = await runThrough([[1, 2, 3], [2], [3]], 'lock:break');
    expect(stderr).toContain(BALANCER);
  });
});
