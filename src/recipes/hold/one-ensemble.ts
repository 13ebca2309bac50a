/**
 * Finds out whether the servers of a connection string are several ensembles, each of which would grant the lock. Their
 * status can only raise a doubt, because one server may have two names. The proof is a server without the holder's
 * znode.
 */
import type { Connection } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import {
  formatServer,
  parseServerStatus,
  type Address,
  type ServerStatus,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import type { Acquired } from './acquire.js';

const ANSWER_MS = 10_000;
const LOOK_MS = 2000;
/** How long other servers are waited for if one is standalone. Otherwise a slow server is not waited for. */
const STRAGGLER_MS = 250;
/** Members of one ensemble are seldom further apart. */
const TRANSACTIONS_APART = 10_000n;

/** Asks the servers now. The returned function rejects with `refused` if they are proven to be several ensembles. */
export function checkOneEnsemble(connection: Connection, signal: AbortSignal) {
  const answers = new Map<Address, ServerStatus>();
  const query = async (server: Address): Promise<void> => {
    const status = parseServerStatus(await connection.probe(server, 'srvr', { timeoutMs: ANSWER_MS, signal }));
    if (status.mode) answers.set(server, status);
  };
  const started = connection.resolveAddresses().then((servers) => {
    const asking = (servers.length > 1 ? servers : []).map(query);
    return { asking, all: Promise.allSettled(asking) };
  });
  const lacks = async (server: Address, node: string): Promise<boolean> => {
    const other = await connection.open({ ...connection.pinTo(server), timeoutMs: LOOK_MS, signal });
    try {
      return await isMissing(other, node);
    } finally {
      await other.close();
    }
  };
  return async (session: ZooKeeperSession, { node, path }: Acquired): Promise<void> => {
    const { asking, all } = await started;
    if (asking.length === 0) return;
    await waitAtMost(
      STRAGGLER_MS,
      Promise.race(asking).catch(() => undefined),
    );
    if (!isInDoubt([...answers.values()])) return;
    await waitAtMost(STRAGGLER_MS, all);
    const found = await Promise.all(
      [...answers.keys()].map(async (server) => ((await lacks(server, node).catch(() => false)) ? [server] : [])),
    );
    const apart = found.flat().map(formatServer);
    if (apart.length === 0) return;
    // It may have been removed on all of them.
    if (!(await isMissing(session, node).catch(() => true))) throw notOneEnsemble(path, apart);
  };
}

async function isMissing(session: ZooKeeperSession, node: string): Promise<boolean> {
  await session.sync('/');
  return (await session.exists(node)) === null;
}

function isInDoubt(answers: readonly ServerStatus[]): boolean {
  // A leader is alone in its epoch until the first write.
  const zxids = answers.flatMap(({ zxid }) => (zxid && zxid % 2n ** 32n ? [zxid] : []));
  return (
    answers.some(({ mode }) => mode === 'standalone') ||
    answers.filter(({ mode }) => mode === 'leader').length > 1 ||
    zxids.some((one) => zxids.some((other) => one - other > TRANSACTIONS_APART))
  );
}

const notOneEnsemble = (path: string, servers: readonly string[]): ZkdError =>
  new ZkdError(
    'refused',
    `The servers of the connection string are not one ensemble, so "${path}" could have two holders: a znode that was just created is missing on ${servers.join(', ')}`,
    {
      suggestions: [
        'List only the servers of one ensemble',
        'If they should form one ensemble, check their server.N settings (ZOO_SERVERS in a compose file)',
      ],
      details: { reason: 'several-ensembles', path, servers },
    },
  );
