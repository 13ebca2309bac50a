import { describe, expect, it } from 'vitest';
import { Connection } from '../../../../src/servers/connection/index.js';
import { startEnsembleCheck } from '../../../../src/services/recipes/hold/ensemble-check.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';
import { Contention } from '../../../support/worlds/fake-contention.js';

const FIRST = { host: '127.0.0.1', port: 2181 };
const SECOND = { host: '127.0.0.1', port: 2182 };

const statusOf = (mode: string, zxid = '0x100000001'): string =>
  `Zookeeper version: 3.9.3\nZxid: ${zxid}\nMode: ${mode}\n`;

describe.each([
  ['standalone servers', statusOf('standalone'), statusOf('standalone')],
  ['leaders', statusOf('leader'), statusOf('leader')],
  ['followers with distant zxids', statusOf('follower'), statusOf('follower', '0x500000001')],
])('a lock on a connection string with two %s', (_, firstStatus, secondStatus) => {
  async function check(secondServer?: FakeZooKeeper): Promise<void> {
    const world = new Contention();
    const acquired = await world.holding();
    const serverAt = (port?: number): FakeZooKeeper => (port === SECOND.port && secondServer) || world.server;
    const connection = new Connection(
      { servers: [FIRST, SECOND] },
      {
        queryServer: async ({ port }) => (port === FIRST.port ? firstStatus : secondStatus),
        openSession: (options) => openFakeSession(serverAt(options.servers[0]?.port), options),
      },
    );
    await startEnsembleCheck(connection, new AbortController().signal)(acquired.session, acquired);
  }

  it('is refused if the second server does not have its znode', async () => {
    const details = { reason: 'several-ensembles', servers: ['127.0.0.1:2182'] };
    expect(await failureOf(check(new FakeZooKeeper()))).toMatchObject({ code: 'refused', details });
  });

  it('is granted if both have its znode', () => expect(check()).resolves.toBeUndefined());
});
