/** Runs the contract tests for sessions against real ZooKeeper servers. */
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSessionWith } from '../../../src/zookeeper/session/connect.js';
import {
  openSession,
  parseConnectString,
  type OpenSession,
  type ServerAddress,
  type SessionState,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { npmClient } from '../../../src/zookeeper/npm-client/index.js';
import { describeSession } from '../contracts/session-contract.js';
import { imageOf } from '../images.js';
import { up, useEnsembles, WITHOUT_SYNC, type Ensembles } from '../scenario.js';
import { runPlainServers } from '../scenarios/plain-servers.js';
import { openServerProxy, type ServerProxy } from '../../integration/zookeeper/proxy.js';

interface Client {
  readonly open: OpenSession;
  readonly watchesTrees: boolean;
}

const CLIENTS = {
  'the client in ZooKeeper’s protocol': { open: openSession, watchesTrees: true },
  'the client of the npm package': {
    open: (options) => openSessionWith(npmClient, options),
    watchesTrees: false,
  },
} satisfies Record<string, Client>;

/** Disconnected sessions expire quickly. The other timeout is long, because servers are slow on a busy machine. */
const TIMEOUTS = { sessionTimeoutMs: 4000, timeoutMs: 60_000 };

export interface RealSessions {
  /** The release of ZooKeeper. */
  readonly release: '3.8' | '3.9';
  readonly size: 1 | 3;
  /** The id of a single server of release 3.9, which is then started without zkd. */
  readonly myId?: number;
  /** A file with the client of the npm package belongs to the group `npm-client`. */
  readonly client: keyof typeof CLIENTS;
}

async function startEnsemble(ensembles: Ensembles, release: RealSessions['release'], size: number): Promise<string> {
  const settings = [...WITHOUT_SYNC, '--heap', '64m', '--tick-time', '500ms', '--set', 'extendedTypesEnabled=true'];
  const members = ['--size', String(size), '--image', imageOf(release), '--client-port', 'auto'];
  const { cluster } = await up(ensembles.name(), ...members, ...settings);
  return cluster.connect;
}

async function startServer(ensembles: Ensembles, myId: number): Promise<string> {
  const variables = [
    `ZOO_MY_ID=${myId}`,
    `ZOO_SERVERS=server.${myId}=localhost:2888:3888;2181`,
    'ZOO_STANDALONE_ENABLED=false',
    'ZOO_TICK_TIME=500',
    'ZOO_CFG_EXTRA=forceSync=no extendedTypesEnabled=true',
  ];
  const server = await runPlainServers(ensembles, 1, ...variables.map((variable) => `--env=${variable}`));
  const session = await server.open();
  expect(BigInt(session.id) >> 56n).toBe(BigInt(myId));
  return server.connect;
}

/** Runs the session contract for a client against a dedicated ensemble. */
export function describeRealSessions({ release, size, myId, client }: RealSessions): void {
  describe(`${size} of ZooKeeper ${release}`, () => {
    const ensembles = useEnsembles();
    let servers: readonly ServerAddress[];
    beforeAll(async () => {
      const connect =
        myId === undefined ? await startEnsemble(ensembles, release, size) : await startServer(ensembles, myId);
      servers = parseConnectString(connect).servers;
    });
    afterAll(() => ensembles.removeAll());

    describe(client, () => {
      const { open, watchesTrees }: Client = CLIENTS[client];
      describeSession(client, async () => {
        const proxies = new Map<ZooKeeperSession, ServerProxy>();
        const proxyOf = (session: ZooKeeperSession): ServerProxy => {
          const proxy = proxies.get(session);
          if (!proxy) throw new Error('a session of somebody else');
          return proxy;
        };
        const until = async (session: ZooKeeperSession, state: SessionState): Promise<void> => {
          const reached = await retryUntil(async () => session.state === state || undefined, {
            timeoutMs: 20_000,
            intervalMs: 20,
          });
          if (!reached) throw new Error(`the session is ${session.state}, not ${state}`);
        };
        return {
          watchesTrees,
          async open({ isBreakable, ...options } = {}) {
            if (!isBreakable) return await open({ servers, ...TIMEOUTS, ...options });
            const proxy = await openServerProxy(servers);
            const session = await open({ servers: [proxy.address], ...TIMEOUTS, ...options });
            proxies.set(session, proxy);
            return session;
          },
          async disconnect(session) {
            proxyOf(session).become('cut');
            await until(session, 'disconnected');
          },
          async reconnect(session) {
            proxyOf(session).become('open');
            await until(session, 'connected');
          },
          async expire(session) {
            const witness = await openSession({ servers });
            const path = await witness.create('/expiry-', Buffer.alloc(0), { mode: 'persistent-sequential' });
            await session.create(`${path}/e`, Buffer.alloc(0), { mode: 'ephemeral' });
            proxyOf(session).become('cut');
            const isGone = async (): Promise<true | undefined> => {
              await witness.sync(path);
              return (await witness.exists(`${path}/e`)) === null ? true : undefined;
            };
            if (!(await retryUntil(isGone, { timeoutMs: 20_000, intervalMs: 50 })))
              throw new Error('the session does not expire');
            await witness.close();
            proxyOf(session).become('open');
            await until(session, 'expired');
          },
          async close() {
            for (const proxy of proxies.values()) await proxy.close();
          },
        };
      });
    });
  });
}
