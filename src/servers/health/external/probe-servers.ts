/** Probes external servers, and gives each of them the id under which the status lists it. */
import type { Connection, DistinctServer, IdentifiedServer } from '../../connection/index.js';
import { pause } from '../../../runtime/async/pause.js';
import { isWildcardHost, type ListedServer, type ServerList } from '../../../zookeeper/index.js';
import {
  probeMember,
  probeTimeoutOf,
  unprobedHealth,
  type MemberHealth,
  type ProbeOptions,
} from '../probes/probe-member.js';
import { WRITE_TIMEOUT_FACTOR } from '../checks/verify-servers.js';

export interface ProbedServer {
  /** The server as it was found. */
  readonly server: DistinctServer;
  /** The server with its current state and identity. */
  readonly identified: IdentifiedServer;
  readonly health: MemberHealth;
}

export interface NumberedServer extends Omit<ProbedServer, 'identified'> {
  readonly id: number;
  /** Whether zkd guessed the id, because the server may be a member but did not report one. */
  readonly isGuess: boolean;
}

export interface ServerProbeOptions extends ProbeOptions {
  /** Whether the short probes that have found the servers are enough to report one as silent. */
  readonly skipsSilent?: boolean;
}

/** How long zkd waits for all members to apply a reconfiguration, if their lists of members differ. */
const RECONFIGURATION_MS = 300;

/** Probes each server. No new session is opened for the servers in `earlier`, which a previous check returned. */
export async function probeServers(
  connection: Connection,
  servers: readonly DistinctServer[],
  options: ServerProbeOptions,
  earlier: readonly ProbedServer[] = [],
): Promise<ProbedServer[]> {
  const probed = await probeOnce(connection, servers, options, earlier);
  const lists = probed.flatMap(({ health }) => (health.servers ? [...health.servers.keys()].sort().join() : []));
  if (new Set(lists).size <= 1 || earlier.length > 0) return probed;
  await pause(RECONFIGURATION_MS, options.signal ?? new AbortController().signal);
  return probeOnce(connection, servers, options, earlier);
}

async function probeOnce(
  connection: Connection,
  servers: readonly DistinctServer[],
  options: ServerProbeOptions,
  earlier: readonly ProbedServer[],
): Promise<ProbedServer[]> {
  const { probe } = connection;
  const isSilent = ({ address, isBalanced }: DistinctServer): boolean => !isBalanced && connection.isSilent(address);
  const readStatus = async (server: DistinctServer): Promise<ServerReport> => {
    if (options.skipsSilent && isSilent(server))
      return { server, health: { ...unprobedHealth(0, 'participant'), probeFailure: 'silent' } };
    const target = { id: 0, role: 'participant', address: server.address } as const;
    return { server, health: await probeMember(target, { ...options, probe }, []) };
  };
  const reports = await Promise.all(servers.map(readStatus));
  const identifiedServers = await connection.identifyServers(reports.map(withCurrentState), {
    probe,
    timeoutMs: probeTimeoutOf(connection.addresses[0], options.timeoutMs),
    signal: options.signal,
    isSkipped: isSilent,
    sessionTimeoutMs: options.timeoutMs * WRITE_TIMEOUT_FACTOR,
    earlier: earlier.map(({ identified }) => identified),
  });
  return reports.map((report, index) => withIdentity(report, identifiedServers[index] as IdentifiedServer));
}

type ServerReport = Omit<ProbedServer, 'identified'>;

/** Updates what is known about a server, because `status --watch` may have found it many checks ago. */
function withCurrentState({ server, health: { status, probeFailure } }: ServerReport): DistinctServer {
  const hasResponded = status !== null || probeFailure === 'not-serving';
  return { ...server, states: status?.mode ? [status.mode] : [], mayBeUnused: server.mayBeUnused && !hasResponded };
}

function withIdentity({ server, health }: ServerReport, identified: IdentifiedServer): ProbedServer {
  const servers = identified.members?.size ? identified.members : null;
  if (server.isBalanced)
    return { server, identified, health: { ...unprobedHealth(0, 'participant'), probeFailure: null, servers } };
  // A standalone server must not take the id of a member that is listed together with it.
  const serverId = health.status?.mode === 'standalone' ? null : identified.id;
  return { server, identified, health: { ...health, servers, serverId } };
}

/** Returns the members that any of the servers lists. A line with a host is preferred to one with a wildcard. */
export function listedServers(servers: readonly ServerReport[]): ServerList {
  const lines = servers.flatMap(({ health }) => [...(health.servers ?? [])]);
  return new Map([...lines, ...lines.filter(([, { host }]) => !isWildcardHost(host))]);
}

/** Returns whether a host of the configuration is this one, which may be written without its domain. */
const isSameHost = (listed: string | undefined, host: string): boolean => `${listed}.`.startsWith(`${host}.`);

/**
 * Assigns an id to each server. A server that does not report its id gets an unused one: the id of the `server.N` line
 * with the server's host, or else the lowest.
 */
export function assignIds(probed: readonly ProbedServer[]): NumberedServer[] {
  const serverLines = listedServers(probed);
  const reported = probed.map(({ health }) => health.serverId);
  const usedIds = new Set(reported);
  const identify = ({ server, health }: ProbedServer, index: number): NumberedServer => {
    const { serverId } = health;
    if (serverId !== null && reported.indexOf(serverId) === index)
      return { server, health, id: serverId, isGuess: false };
    const { host, port, tunnel } = server.address;
    const names = tunnel?.aliasesOf?.(host) ?? [host];
    const isOwnLine = (line: ListedServer): boolean => names.some((name) => isSameHost(line.host, name));
    const hasPort = (line: ListedServer): boolean => line.clientPort === port || line.tlsPort === port;
    const similarity = (line: ListedServer): number => 2 * Number(isOwnLine(line)) + Number(hasPort(line));
    const [best] = [...serverLines]
      .filter(([id]) => !usedIds.has(id))
      .sort(([idA, lineA], [idB, lineB]) => similarity(lineB) - similarity(lineA) || idA - idB);
    // If members are also listed directly, a balancer must not take the id of a missing member.
    const isExtra = server.isBalanced && probed.some((other) => !other.server.isBalanced);
    let id = isExtra ? Math.max(probed.length - 1, ...serverLines.keys()) + 1 : (best?.[0] ?? 1);
    while (usedIds.has(id)) id += 1;
    usedIds.add(id);
    // The name of a pod or a container is unique, and so identifies its server.N line.
    const isNamed = tunnel?.leadsTo !== undefined && best !== undefined && isOwnLine(best[1]);
    return { server, health, id, isGuess: !isNamed && !server.isBalanced && health.status?.mode !== 'standalone' };
  };
  return probed.map(identify);
}
