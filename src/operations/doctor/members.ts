/** Relates the servers to their server.N lines and to the quorum, also while they are down. Pure. */
import { isLoopback } from '../../runtime/loopback.js';
import { ifAvailable, type ServerSetup } from '../../servers/access/index.js';
import type { ListingServer } from '../../servers/member-lists/index.js';
import { parseLineFields } from '../../servers/server-log/index.js';
import { hostOf } from '../../servers/sessions/index.js';
import { hasNoData } from '../../zookeeper/files/index.js';
import { isQuorum, parseServerList, quorumOf, type ListedServer, type ServerList } from '../../zookeeper/index.js';
import type { Facts } from './facts.js';
import { numericSetting } from './finding.js';
import type { ServerFacts } from './server-facts.js';
import { configFileOf } from './definition/config-source.js';

export interface MemberLine extends ListedServer {
  readonly id: number;
  readonly host: string;
}

/** Returns the name of a server's container or pod, or else its address. */
export const labelOf = ({ runtime, name }: ServerFacts): string => runtime?.name ?? name;

export const isAvailable = ({ hasCommitted, isAtLimit }: ServerFacts): boolean => hasCommitted || isAtLimit;

/** Returns the servers that run standalone, although the target has several. Each commits writes on its own. */
export const listStandalone = ({ servers }: Facts): ServerFacts[] =>
  servers.length > 1 ? servers.filter(({ status }) => status?.mode === 'standalone') : [];

export const hasQuorum = (facts: Facts): boolean =>
  facts.servers.some((server) => isAvailable(server) && !listStandalone(facts).includes(server));

/** Returns whether ZooKeeper itself has responded, with or without a quorum. */
export const isResponding = (server: ServerFacts): boolean =>
  isAvailable(server) || server.isLooking || server.status !== undefined;

export const isRelease34 = ({ status }: ServerFacts): boolean => status?.version?.startsWith('3.4.') === true;

/** An empty server counts the root twice, and /zookeeper with its two children. In 3.4, that has only one. */
export const hasEmptyTree = (server: ServerFacts): boolean =>
  server.status?.nodeCount === (isRelease34(server) ? 4 : 5);

/** Returns whether the files of a server are known to have no data. */
export function isEmpty({ files }: ServerFacts): boolean {
  const copy = ifAvailable(files?.copy);
  return copy !== undefined && hasNoData(copy.inventory);
}

/** Returns what a server's files show, whether it is running, stopped or keeps crashing. */
export const setupOf = ({ processFacts, files }: ServerFacts): ServerSetup | undefined =>
  processFacts ?? ifAvailable(files?.copy);

/** Returns the members that a server reports, and for the others those in its configuration file. */
export function readConfiguredMembers(server: ServerFacts): MemberLine[] {
  const reported = Array.from(server.settings, ([key, value]) => `${key}=${value}`);
  const withHosts = [...toLines(setupOf(server)?.members ?? new Map()), ...parseLines(reported)];
  return [...new Map(withHosts.map((line) => [line.id, line])).values()];
}

/** Returns the lines of a server's configuration, or else those that the official image gets as a variable. */
export function readMemberLines(server: ServerFacts): MemberLine[] {
  const configured = readConfiguredMembers(server);
  return configured.length > 0 ? configured : parseLines(server.runtime?.env['ZOO_SERVERS']?.split(/\s+/) ?? []);
}

const parseLines = (lines: readonly string[]): MemberLine[] => toLines(parseServerList(lines.join('\n')));

/** The AdminServer reports no addresses. */
const toLines = (members: ServerList): MemberLine[] =>
  [...members].flatMap(([id, { host, ...line }]) => (host === undefined ? [] : { ...line, id, host }));

/** Returns the id with which a server runs, or has last run. */
export function findActualId(server: ServerFacts): number | undefined {
  const reported = numericSetting(server, 'serverId');
  if (reported !== undefined) return reported;
  const entry = server.log?.entries.findLast(({ text }) => parseLineFields(text)?.memberId !== undefined);
  return entry ? parseLineFields(entry.text)?.memberId : setupOf(server)?.myId;
}

/** Returns the lines of other members that have the host 0.0.0.0, at which the server reaches only itself. */
export const listWildcardPeers = (server: ServerFacts): MemberLine[] =>
  readMemberLines(server).filter(({ id, host }) => host === '0.0.0.0' && id !== findActualId(server));

/** Returns whether the host in a server.N line stands for this server. */
export function isHostOf({ name, runtime }: ServerFacts, host: string): boolean {
  if (isLoopback(host)) return false;
  if (runtime?.pod) return host.split('.')[0] === runtime.name;
  return [hostOf(name), runtime?.name, ...(runtime?.container?.hostNames ?? [])].includes(host);
}

/** Returns the id of the only line that has the server's own host. */
export function findExpectedId(server: ServerFacts): number | undefined {
  const lines = readMemberLines(server);
  const named = lines.filter(({ host }) => isHostOf(server, host));
  // With dynamic reconfiguration, a member adopts the lines of its leader, including the leader's 0.0.0.0.
  const own = named.length > 0 ? named : lines.filter(({ host }) => host === '0.0.0.0');
  return own.length === 1 ? own[0]?.id : undefined;
}

export function toListingServer(server: ServerFacts): ListingServer {
  const { name, runtime, settings, network } = server;
  return {
    name,
    id: findActualId(server),
    hosts: [hostOf(name), runtime?.name ?? [], runtime?.container?.hostNames ?? []].flat(),
    members: new Map(readConfiguredMembers(server).map((line) => [line.id, line])),
    settings,
    configFile: configFileOf(server),
    network,
  };
}

export const findMember = ({ servers }: Facts, id: number): ServerFacts | undefined =>
  servers.find((server) => (findExpectedId(server) ?? findActualId(server)) === id);

/** Returns whether zkd has read the id of every member, and all of them differ. */
export function hasDistinctIds({ servers, voters }: Facts): boolean {
  const ids = new Set(servers.flatMap((server) => findActualId(server) ?? []));
  return ids.size === servers.length && ids.size >= voters;
}

export function hasQuorumWithout(lost: readonly ServerFacts[], { membership, voters }: Facts): boolean {
  const lostIds = lost.flatMap(({ id }) => id ?? []);
  if (!membership || lostIds.length < lost.length)
    return voters - lost.filter(({ isVoter }) => isVoter).length >= quorumOf(voters);
  return isQuorum(
    membership,
    [...membership.keys()].filter((id) => !lostIds.includes(id)),
  );
}

/** Returns whether these servers could elect a leader without any other member. */
export function formsQuorum(servers: readonly ServerFacts[], { membership, voters }: Facts): boolean {
  const ids = servers.flatMap(({ id }) => id ?? []);
  if (membership && ids.length === servers.length) return isQuorum(membership, ids);
  return servers.filter(({ isVoter }) => isVoter).length >= quorumOf(voters);
}
