import { expect, it } from 'vitest';
import { Connection } from '../../../src/connection/index.js';
import { ZkdError } from '../../../src/errors.js';
import { findTargets } from '../../../src/top/index.js';
import type { FourLetterProbe } from '../../../src/zookeeper/index.js';

/** Finds the ids behind a name with three addresses. Nothing listens at the last one. */
async function findIds(members: readonly number[]): Promise<(number | null)[]> {
  const queryServer: FourLetterProbe = async ({ host }, word) => {
    const id = Number(host.at(-1));
    if (id === 3) throw new ZkdError('zookeeper-unavailable', 'refused', { details: { reason: 'port-closed' } });
    if (word === 'srvr') return `Mode: ${id === 1 ? 'leader' : 'follower'}\n`;
    return [`serverId=${id}`, ...members.map((member) => `server.${member}=zoo:2888:3888`)].join('\n');
  };
  const connection = new Connection(
    { servers: [{ host: 'zoo', port: 2181 }] },
    {
      queryServer,
      openSession: () => expect.fail('A session was opened'),
      resolveHost: async () => ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
    },
  );
  const targets = await findTargets({ connection, own: undefined }, connection.probe, new AbortController().signal);
  return targets.map(({ id }) => id);
}

it('an address that does not respond is omitted if all members respond at other addresses', async () => {
  expect(await findIds([1, 2])).toEqual([1, 2]);
});

it('an address that does not respond is listed if a member is missing', async () => {
  expect(await findIds([1, 2, 3])).toEqual([1, 2, null]);
});
