/** Finds the members that a connection string leaves out, in the servers' own configuration. */
import { isPlainHost, type Connection, type DistinctServer } from '../../connection/index.js';
import { isLoopback } from '../../../runtime/loopback.js';
import {
  formatServer,
  isWildcardHost,
  type Address,
  type ListedServer,
  type ServerList,
} from '../../../zookeeper/index.js';
import type { ProbeOptions } from '../probes/probe-member.js';
import { assignIds, listedServers, probeServers, type ProbedServer } from './probe-servers.js';

interface Candidate {
  readonly id: number;
  readonly server: DistinctServer;
  /** Whether the configuration has the client port. Otherwise zkd tries the port of a known server. */
  readonly isPortKnown: boolean;
  /** Whether it is a pod or a service like the known servers, so that it is down if it does not respond. */
  readonly isOwnHost: boolean;
}

type Attempt = Candidate & ProbedServer;

/**
 * Returns the other members that can be checked. It finds none without a tunnel, because the names in the configuration
 * are those of the servers' network, and may mean something else on this machine.
 */
export async function findOtherMembers(
  connection: Connection,
  probed: readonly ProbedServer[],
  options: ProbeOptions,
): Promise<ProbedServer[]> {
  const known = probed.find(({ health }) => health.servers)?.server.address;
  if (!known?.tunnel) return [];
  const namedIds = assignIds(probed).flatMap(({ id, server }) => (server.isBalanced ? [] : id));
  const lines = listedServers(probed);
  const listed = [...lines].flatMap(([id, line]) => {
    const host = isWildcardHost(line.host) ? inferPodHost(id, lines, known) : line.host;
    return toCandidate(id, { ...line, host }, known) ?? [];
  });
  const probeCandidates = async (candidates: readonly Candidate[]): Promise<Attempt[]> => {
    const results = await probeServers(
      connection,
      candidates.map(({ server }) => server),
      options,
    );
    return candidates.map((candidate, index) => ({ ...candidate, ...(results[index] as ProbedServer) }));
  };
  const attempts = await probeCandidates(listed.filter(({ id }) => !namedIds.includes(id)));
  if (attempts.every(isSettled)) return attempts;
  // A member that does not respond counts as down only if the far end can use the addresses in the configuration. The
  // listed address of a member that is known to be up shows that.
  const controls = attempts.some(isReached)
    ? attempts
    : await probeCandidates(listed.filter(({ id }) => namedIds.includes(id)));
  const isDown = ({ isPortKnown, health }: Attempt): boolean =>
    isPortKnown && health.serverId === null && controls.some(isReached);
  return attempts.filter((attempt) => isSettled(attempt) || isDown(attempt));
}

const isReached = ({ id, health }: Attempt): boolean => health.serverId === id || health.probeFailure === 'not-serving';

const isSettled = (attempt: Attempt): boolean =>
  isReached(attempt) || (attempt.isOwnHost && attempt.health.serverId === null);

/**
 * Returns the host of a member's pod, if the ids of the other members follow the ordinals of theirs. With
 * `reconfigEnabled`, all servers adopt the list of their first leader, in which its own host may be a wildcard.
 */
function inferPodHost(id: number, lines: ServerList, { tunnel }: Address): string | undefined {
  const hosts = new Set<string>();
  for (const [otherId, { host = '' }] of lines) {
    const [, name, ordinal, domain = ''] = /^([^.]+)-(\d+)(\..+)?$/.exec(host) ?? [];
    if (name !== undefined) hosts.add(`${name}-${Number(ordinal) + id - otherId}${domain}`);
  }
  const [host = ''] = hosts;
  return hosts.size === 1 && tunnel?.isOwnHost?.(host) ? host : undefined;
}

/** Returns the address at which to try a listed member, or undefined if its line has no usable host. */
function toCandidate(id: number, listed: ListedServer, known: Address): Candidate | undefined {
  const clientHost = known.tls ? (listed.tlsHost ?? listed.clientHost) : listed.clientHost;
  const port = known.tls ? listed.tlsPort : listed.clientPort;
  const isOwnHost = listed.host !== undefined && known.tunnel?.isOwnHost?.(listed.host) === true;
  // The tunnel ends inside a pod, so the address on which its server listens does not matter.
  const hosts = isOwnHost ? [listed.host] : [clientHost, listed.host];
  const host = hosts.find((name) => name !== undefined && !isWildcardHost(name));
  if (host === undefined || !isPlainHost(host)) return undefined;
  if (isLoopback(host) && !isLoopback(known.host)) return undefined;
  const isPortKnown = port !== undefined;
  const address = { host, port: port ?? known.port, tls: known.tls, tunnel: known.tunnel };
  const server = { name: formatServer(address), address, isBalanced: false, states: [], mayBeUnused: false };
  return { id, server, isPortKnown, isOwnHost };
}
