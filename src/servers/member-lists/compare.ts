/** Finds the server.N lines that do not lead to their member, although another server has a line that does. Pure. */
import { isIP } from 'node:net';
import { isLoopback } from '../../runtime/loopback.js';
import { isWildcardHost, type ListedServer, type ServerList } from '../../zookeeper/index.js';
import { normalizeHost, type NetworkView } from './network-view.js';

export interface ListingServer {
  readonly name: string;
  readonly id: number | undefined;
  /** The hosts under which zkd, the engine or Kubernetes knows the server. */
  readonly hosts: readonly string[];
  readonly members: ServerList;
  readonly settings: ReadonlyMap<string, string>;
  readonly configFile?: string;
  readonly network?: NetworkView;
}

/** The line of one member in the list of one server. */
export interface Line<S extends ListingServer = ListingServer> extends ListedServer {
  readonly id: number;
  readonly host: string;
  readonly server: S;
  /** The host with both ports. */
  readonly address: string;
}

export interface Difference<S extends ListingServer = ListingServer> {
  readonly id: number;
  /** All lines of the member, apart from a wildcard in its own. */
  readonly lines: readonly Line<S>[];
  /** It is undefined if zkd cannot tell whether the lines lead to the same machine. */
  readonly correction?: Correction<S>;
}

export interface Correction<S extends ListingServer = ListingServer> {
  readonly correct: Line<S>;
  readonly wrong: readonly Line<S>[];
}

/** Returns whether the lists differ as text. Only then is it worth reading the servers' networks. */
export const hasDifferentLines = (servers: readonly ListingServer[]): boolean =>
  findTextDifferences(listLines(servers)).length > 0;

/** Returns the members whose lines differ, unless all of them are known to lead to the same machine and ports. */
export function compareMemberLists<S extends ListingServer>(servers: readonly S[]): Difference<S>[] {
  const all = listLines(servers);
  // Behind NAT, or with a Service for each pod, no member has the address at which the others reach it.
  const isDirect = all.some((line) => !isOwn(line) && leadsToMember(line, servers));
  return findTextDifferences(all).flatMap(({ id, lines }) => {
    const isCorrect = (line: Line): boolean | undefined => isInUse(line, servers) || leadsToMember(line, servers);
    if (lines.every(isCorrect)) return [];
    const isRead = servers.some((server) => server.id === id);
    if (!isRead && haveSameDestination(lines)) return [];
    const working = lines.filter(isCorrect);
    const correct = working.find(isOwn) ?? working[0];
    const wrong = lines.filter((line) => isCorrect(line) === false);
    return isDirect && correct && wrong.length > 0 ? { id, lines, correction: { correct, wrong } } : { id, lines };
  });
}

export const isOwn = ({ id, server }: Line): boolean => id === server.id;

function listLines<S extends ListingServer>(servers: readonly S[]): Line<S>[] {
  return servers.flatMap((server) =>
    [...server.members].flatMap(([id, line]) => {
      if (line.host === undefined) return [];
      const host = normalizeHost(line.host);
      const mayBeOwn = (server.id ?? id) === id;
      if (mayBeOwn && isWildcardHost(host)) return [];
      const parts = [host.includes(':') ? `[${host}]` : host, line.quorumPort, line.electionPort];
      return { ...line, id, host, server, address: parts.filter(Boolean).join(':') };
    }),
  );
}

function findTextDifferences<S extends ListingServer>(all: readonly Line<S>[]): Difference<S>[] {
  return [...new Set(all.map(({ id }) => id))]
    .map((id) => ({ id, lines: all.filter((line) => line.id === id) }))
    .filter(({ lines }) => new Set(lines.map(({ address }) => address)).size > 1);
}

const resolve = ({ host, server }: Line): readonly string[] | undefined =>
  isIP(host) ? [host] : server.network?.resolved.get(host);

/** Returns whether the lines have the same ports, and hosts that resolve to a common address. */
function haveSameDestination(lines: readonly Line[]): boolean {
  const [first = [], ...others] = lines.map((line) =>
    (resolve(line) ?? [])
      .filter((address) => !isLoopback(address))
      .map((address) => [address, line.quorumPort, line.electionPort].join()),
  );
  return first.some((destination) => others.every((destinations) => destinations.includes(destination)));
}

/** Returns whether the members are connected through an address that none of them has, as with NAT. */
function isInUse(line: Line, servers: readonly ListingServer[]): boolean {
  // A connection to a dead host stays open until its replacement connects.
  if (!servers.some(({ id, network }) => id === line.id && network?.peers.length)) return false;
  const networks = servers.flatMap(({ network }) => network ?? []);
  const translated = resolve(line)?.filter((address) =>
    networks.every(({ addresses }) => !addresses.includes(address)),
  );
  return networks.some(({ peers }) => translated?.some((address) => peers.includes(address)));
}

/** Returns undefined if that is unknown. */
function leadsToMember(line: Line, servers: readonly ListingServer[]): boolean | undefined {
  const [member, twin] = servers.filter(({ id }) => id === line.id);
  if (!member || twin) return undefined;
  // Such a server does not use the host in its own line.
  if (isOwn(line) && member.settings.get('quorumListenOnAllIPs') === 'true')
    return leadsToMachine(line, member) || undefined;
  const own = member.members.get(line.id);
  if (line.quorumPort === own?.quorumPort && line.electionPort === own?.electionPort)
    return leadsToMachine(line, member);
  // Another host may forward its ports to those of the member.
  return line.host === normalizeHost(own?.host ?? '') ? false : undefined;
}

function leadsToMachine(line: Line, { hosts, network }: ListingServer): boolean | undefined {
  const resolved = resolve(line);
  if (isLoopback(line.host) || isWildcardHost(line.host)) return undefined;
  const known = [...hosts.map(normalizeHost), ...(network?.addresses ?? [])].filter((host) => !isLoopback(host));
  if (known.includes(line.host) || resolved?.some((address) => known.includes(address))) return true;
  // The name of a pod may resolve only while it is ready.
  const isFullName = known.some((host) => line.host.startsWith(`${host}.`));
  if (isFullName && !resolved?.length) return undefined;
  if (!resolved || resolved.some(isLoopback) || !known.some(isIP)) return undefined;
  // Without a shell, the machine may have more addresses than zkd knows.
  return isOwn(line) && !network?.addresses.length ? undefined : false;
}
