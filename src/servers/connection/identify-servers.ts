/** Finds the id of each server and the members that it lists, and from these the addresses that no member uses. */
import { ZkdError } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  KEEPER_ROOT,
  parseServerConfiguration,
  type Address,
  type FourLetterProbe,
  type ServerList,
  type SessionOptions,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import type { DistinctServer } from './find-servers.js';

interface Identity {
  /** The server's id, or null if it is unknown. A standalone server counts as member 1, and a balancer has no id. */
  readonly id: number | null;
  /** The members that the server lists, or null if they are unknown. A standalone server lists none. */
  readonly members: ServerList | null;
  /** Why the server did not respond to `conf`. */
  readonly error?: ZkdError;
}

export interface IdentifiedServer extends DistinctServer, Identity {
  /** Whether this is an address of a DNS name at which nothing responds, and no member is missing that it could be. */
  readonly isUnused: boolean;
}

export interface IdentityQuery {
  /** Sends `conf`. It may fall back to the AdminServer. */
  readonly probe: FourLetterProbe;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Selects the servers that are not worth a query. They stay unidentified. */
  readonly isSkipped?: (server: DistinctServer) => boolean;
  /**
   * Allows a session on each member that lists no members in `conf`, and is the timeout for opening it. Without this
   * value, no session is opened, and so nothing is written.
   */
  readonly sessionTimeoutMs?: number;
  /** The result of an earlier query, which replaces the sessions on the servers that were serving then. */
  readonly earlier?: readonly IdentifiedServer[];
}

/** The part of a connection that opens sessions. */
interface SessionSource {
  withProbeSession<T>(
    address: Address,
    options: Partial<SessionOptions>,
    work: (session: ZooKeeperSession) => Promise<T>,
  ): Promise<T | undefined>;
}

const UNKNOWN: Identity = { id: null, members: null };
const STANDALONE: Identity = { id: 1, members: new Map() };
const MEMBER_STATES = ['leader', 'follower', 'observer'];
const TIMEOUT_AFTER_FAILURE_MS = 1000;

const isStandalone = ({ isBalanced, states }: DistinctServer): boolean => !isBalanced && states.includes('standalone');

const mayBeServingMember = ({ isBalanced, states }: DistinctServer): boolean =>
  isBalanced || states.some((state) => MEMBER_STATES.includes(state));

/** Identifies the servers concurrently, and returns them in the same order. */
export async function identifyServers(
  servers: readonly DistinctServer[],
  query: IdentityQuery,
  sessions: SessionSource,
): Promise<IdentifiedServer[]> {
  const readBySession = createSessionReader(sessions, query);
  const readIdentity = async (server: DistinctServer): Promise<Identity> => {
    if (isStandalone(server)) return STANDALONE;
    if (query.isSkipped?.(server)) return UNKNOWN;
    const configured = await readConfiguration(server.address, query);
    if (configured.members || !mayBeServingMember(server)) return configured;
    const earlier = query.earlier?.find((other) => other.name === server.name && mayBeServingMember(other));
    const { id, members } = earlier ?? (await readBySession(server.address));
    return { id: configured.id ?? id, members, error: configured.error };
  };
  const identify = async (server: DistinctServer): Promise<IdentifiedServer> => {
    const { id, members, error } = await readIdentity(server);
    // Any server behind a balancer may respond, and only the list of members is the same for all of them.
    return { ...server, id: server.isBalanced ? null : id, members, error, isUnused: false };
  };
  return markUnused(await Promise.all(servers.map(identify)));
}

async function readConfiguration(address: Address, { probe, timeoutMs, signal }: IdentityQuery): Promise<Identity> {
  try {
    const response = await probe(address, 'conf', { timeoutMs, signal });
    const { serverId, servers } = parseServerConfiguration(response);
    // ClickHouse Keeper lists its members only in a znode.
    if (/^server_id=/m.test(response)) return { id: serverId, members: null };
    // A standalone server reports the id 0.
    return serverId === 0 && servers.size === 0 ? STANDALONE : { id: serverId, members: servers };
  } catch (error) {
    signal?.throwIfAborted();
    if (!(error instanceof ZkdError)) throw error;
    return { ...UNKNOWN, error };
  }
}

/**
 * Returns a function that identifies a server through a session, one session at a time. Without a leader every session
 * would time out, so the timeout is shortened after the first failure.
 */
function createSessionReader(
  sessions: SessionSource,
  { sessionTimeoutMs, signal }: IdentityQuery,
): (address: Address) => Promise<Identity> {
  if (sessionTimeoutMs === undefined) return async () => UNKNOWN;
  const pool = new WorkPool(1);
  let timeoutMs = sessionTimeoutMs;
  return (address) =>
    pool.run(async () => {
      const identity = await sessions.withProbeSession(address, { timeoutMs, signal }, readSessionIdentity);
      if (!identity) timeoutMs = TIMEOUT_AFTER_FAILURE_MS;
      return identity ?? UNKNOWN;
    });
}

/** Reads the list of members, and the server's id, which ZooKeeper puts into the first byte of a session id. */
async function readSessionIdentity(session: ZooKeeperSession): Promise<Identity> {
  const path = session.isKeeper ? `${KEEPER_ROOT}/config` : '/zookeeper/config';
  const config = await session.get(path).catch(ignoreError('The id is known without the members'));
  const { servers } = parseServerConfiguration(config?.data.toString() ?? '');
  const members = servers.size > 0 ? servers : null;
  if (session.isKeeper) return { id: null, members };
  const byte = Number(BigInt(session.id) >> 56n);
  return { id: [...servers.keys()].find((id) => id % 256 === byte) ?? byte, members };
}

/**
 * Sets `isUnused`. Of the addresses that may be unused, one stays in use for each member that the other servers do not
 * account for. If the number of members is unknown, all of them stay in use.
 */
function markUnused(servers: readonly IdentifiedServer[]): IdentifiedServer[] {
  const candidates = servers.filter(({ mayBeUnused }) => mayBeUnused);
  const others = servers.filter(({ mayBeUnused }) => !mayBeUnused);
  const memberIds = new Set(others.flatMap(({ members }) => [...(members?.keys() ?? [])]));
  const size = others.some(isStandalone) ? 1 : memberIds.size;
  const missingCount = size === 0 ? candidates.length : Math.max(size - others.length, 0);
  const unused = candidates.slice(missingCount);
  return servers.map((server) => ({ ...server, isUnused: unused.includes(server) }));
}
