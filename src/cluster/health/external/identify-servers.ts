/** Identifies external servers: their member ids, and the members that they list. */
import type { Connection, DistinctServer } from '../../../connection/index.js';
import { pause } from '../../../runtime/async/pause.js';
import { WorkPool } from '../../../runtime/async/work-pool.js';
import {
  parseServerConfiguration,
  type Address,
  type ListedServer,
  type ServerList,
} from '../../../zookeeper/index.js';
import {
  unprobedHealth,
  probeMember,
  type MemberHealth,
  type ProbeOptions,
} from '../../observe/servers/probe-member.js';
import { WRITE_TIMEOUT_FACTOR } from '../checks/verify.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface ProbedServer {
  readonly server: DistinctServer;
  readonly health: MemberHealth;
}

export interface IdentifiedServer extends ProbedServer {
  readonly id: number;
  /** Whether zkd guessed the id, because the server may be a member but did not report one. */
  readonly isGuess: boolean;
}

/** How long zkd waits for all members to apply a reconfiguration, if their lists of members differ. */
const RECONFIGURATION_MS = 300;
const TIMEOUT_AFTER_FAILURE_MS = 1000;

/** Probes each server. No new session is opened for the servers in `earlier`, which a previous check returned. */
export async function probeServers(
  connection: Connection,
  servers: readonly DistinctServer[],
  options: ProbeOptions,
  earlier: readonly ProbedServer[] = [],
): Promise<ProbedServer[]> {
  const readMembership = createSessionReader(connection, options);
  const probeServer = async (server: DistinctServer): Promise<ProbedServer> => {
    const target = { id: 0, role: 'participant', address: server.address } as const;
    const health = await probeMember(target, { ...options, probe: connection.probe }, ['conf']);
    const mayBeMember = server.isBalanced || (health.status?.mode && health.status.mode !== 'standalone');
    const previousHealth = earlier.find((previous) => previous.server.name === server.name)?.health;
    const needsSession = !health.servers && mayBeMember;
    const source = needsSession ? (previousHealth ?? (await readMembership(server.address))) : health;
    const membership = { servers: source?.servers ?? null, serverId: source?.serverId ?? null };
    // Any server behind a balancer may respond, and only the list of members is the same for all of them.
    if (server.isBalanced)
      return {
        server,
        health: { ...unprobedHealth(0, 'participant'), probeFailure: null, servers: membership.servers },
      };
    return { server, health: { ...health, ...membership } };
  };
  const probed = await Promise.all(servers.map(probeServer));
  const lists = probed.flatMap(({ health }) => (health.servers ? [...health.servers.keys()].sort().join() : []));
  if (new Set(lists).size <= 1 || earlier.length > 0) return probed;
  await pause(RECONFIGURATION_MS, options.signal ?? new AbortController().signal);
  return Promise.all(servers.map(probeServer));
}

type Membership = Pick<MemberHealth, 'servers' | 'serverId'>;

/**
 * Returns a function that reads a server's membership through a session, one session at a time. Without a leader every
 * session would time out, so the timeout is shortened after the first failure.
 */
function createSessionReader(
  connection: Connection,
  options: ProbeOptions,
): (address: Address) => Promise<Membership | undefined> {
  const pool = new WorkPool(1);
  let timeoutMs = options.timeoutMs * WRITE_TIMEOUT_FACTOR;
  return (address) =>
    pool.run(async () => {
      const membership = await readBySession(connection, address, { ...options, timeoutMs });
      if (!membership) timeoutMs = TIMEOUT_AFTER_FAILURE_MS;
      return membership;
    });
}

/** Reads the list of members, and the server's id, which is the first byte of the ids of its sessions. */
async function readBySession(
  connection: Connection,
  address: Address,
  { timeoutMs, signal }: ProbeOptions,
): Promise<Membership | undefined> {
  return connection.withProbeSession(address, { timeoutMs, ...(signal && { signal }) }, async (session) => {
    const config = await session
      .get('/zookeeper/config')
      .catch(ignoreError('The id is guessed if the list of members cannot be read'));
    const { servers } = parseServerConfiguration(config?.data.toString() ?? '');
    const byte = Number(BigInt(session.id) >> 56n);
    return {
      servers: servers.size > 0 ? servers : null,
      serverId: [...servers.keys()].find((id) => id % 256 === byte) ?? byte,
    };
  });
}

/** Returns the `server.N` lines that any of the servers lists. */
export const listedServers = (servers: readonly ProbedServer[]): ServerList =>
  new Map(servers.flatMap(({ health }) => [...(health.servers ?? [])]));

/**
 * Returns the servers that are only unused addresses of a DNS name: they do not respond, but the other servers already
 * account for all members.
 */
export function findUnusedAddresses(probed: readonly ProbedServer[]): ProbedServer[] {
  const unused = probed.filter(
    ({ server, health }) => server.mayBeUnused && !health.status && health.probeFailure !== 'not-serving',
  );
  const others = probed.filter((server) => !unused.includes(server));
  const isStandalone = others.some(({ health }) => health.status?.mode === 'standalone');
  const size = isStandalone ? 1 : listedServers(others).size;
  return size === 0 ? [] : unused.slice(Math.max(size - others.length, 0));
}

/**
 * Assigns an id to each server. A server that does not report its id gets an unused one: the id of the `server.N` line
 * with the server's host, or else the lowest.
 */
export function assignIds(probed: readonly ProbedServer[]): IdentifiedServer[] {
  const serverLines = listedServers(probed);
  const reported = probed.map(({ health }) => health.serverId);
  const usedIds = new Set(reported);
  const identify = ({ server, health }: ProbedServer, index: number): IdentifiedServer => {
    const { serverId } = health;
    if (serverId !== null && reported.indexOf(serverId) === index)
      return { server, health, id: serverId, isGuess: false };
    const { host, port } = server.address;
    const similarity = (line: ListedServer): number => Number(line.host === host) + Number(line.clientPort === port);
    const [best] = [...serverLines]
      .filter(([id]) => !usedIds.has(id))
      .sort(([idA, lineA], [idB, lineB]) => similarity(lineB) - similarity(lineA) || idA - idB);
    // If members are also listed directly, a balancer must not take the id of a missing member.
    const isExtra = server.isBalanced && probed.some((other) => !other.server.isBalanced);
    let id = isExtra ? Math.max(probed.length - 1, ...serverLines.keys()) + 1 : (best?.[0] ?? 1);
    while (usedIds.has(id)) id += 1;
    usedIds.add(id);
    return { server, health, id, isGuess: !server.isBalanced && health.status?.mode !== 'standalone' };
  };
  return probed.map(identify);
}
