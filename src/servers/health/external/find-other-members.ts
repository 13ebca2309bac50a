/** Finds the members that a connection string leaves out, in the servers' own configuration. */
import { isPlainHost, type Connection, type DistinctServer } from '../../connection/index.js';
import { isLoopback } from '../../../runtime/loopback.js';
import { formatServer, type Address, type ListedServer } from '../../../zookeeper/index.js';
import type { ProbeOptions } from '../probes/probe-member.js';
import { assignIds, listedServers, probeServers, type ProbedServer } from './probe-servers.js';

interface Candidate {
  readonly id: number;
  readonly server: DistinctServer;
  /** Whether the configuration has the client port. Otherwise zkd tries the port of a known server. */
  readonly isPortKnown: boolean;
}

type Attempt = Candidate & ProbedServer;

const WILDCARD = /^[0.:]+$/;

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
  const listed = [...listedServers(probed)].flatMap(([id, line]) => toCandidate(id, line, known) ?? []);
  const probeCandidates = async (candidates: readonly Candidate[]): Promise<Attempt[]> => {
    const results = await probeServers(
      connection,
      candidates.map(({ server }) => server),
      options,
    );
    return candidates.map((candidate, index) => ({ ...candidate, ...(results[index] as ProbedServer) }));
  };
  const attempts = await probeCandidates(listed.filter(({ id }) => !namedIds.includes(id)));
  if (attempts.every(isReached)) return attempts;
  // A member that does not respond counts as down only if the far end can use the addresses in the configuration. The
  // listed address of a member that is known to be up shows that.
  const controls = attempts.some(isReached)
    ? attempts
    : await probeCandidates(listed.filter(({ id }) => namedIds.includes(id)));
  const isDown = ({ isPortKnown, health }: Attempt): boolean =>
    isPortKnown && health.serverId === null && controls.some(isReached);
  return attempts.filter((attempt) => isReached(attempt) || isDown(attempt));
}

const isReached = ({ id, health }: Attempt): boolean => health.serverId === id || health.probeFailure === 'not-serving';

/** Returns the address at which to try a listed member, or undefined if its line has no usable host. */
function toCandidate(id: number, listed: ListedServer, known: Address): Candidate | undefined {
  const { clientHost, clientPort } = listed;
  const host = [clientHost, listed.host].find((name) => name !== undefined && !WILDCARD.test(name));
  if (host === undefined || !isPlainHost(host)) return undefined;
  if (isLoopback(host) && !isLoopback(known.host)) return undefined;
  // The configuration lists only the port without TLS.
  const isPortKnown = clientPort !== undefined && !known.tls;
  const address = { host, port: isPortKnown ? clientPort : known.port, tls: known.tls, tunnel: known.tunnel };
  const server = { name: formatServer(address), address, isBalanced: false, states: [], mayBeUnused: false };
  return { id, server, isPortKnown };
}
