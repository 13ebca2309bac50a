/** Relates the servers to the server.N lines of their configurations, also while they are down. Pure. */
import { isLoopback } from '../../runtime/loopback.js';
import { parseLineFields } from '../../servers/server-log/index.js';
import { hostOf } from '../../servers/sessions/index.js';
import { parseServerLine } from '../../zookeeper/index.js';
import type { Facts } from './facts.js';
import { numericSetting } from './finding.js';
import type { ServerFacts } from './server-facts.js';

export interface MemberLine {
  readonly id: number;
  readonly host: string;
  readonly electionPort: number | undefined;
}

const MEMBER_KEY = /^(?:configured )?server\.(\d+)$/;

/** Returns the name of a server's container or pod, or else its address. */
export const labelOf = ({ runtime, name }: ServerFacts): string => runtime?.name ?? name;

export const isAvailable = ({ hasCommitted, isAtLimit }: ServerFacts): boolean => hasCommitted || isAtLimit;

/** Returns whether ZooKeeper itself has responded, with or without a quorum. */
export const isResponding = (server: ServerFacts): boolean =>
  isAvailable(server) || server.isLooking || server.status !== undefined;

/** Returns the lines of a server's configuration, or else those that the official image gets as a variable. */
export function readMemberLines({ settings, runtime }: ServerFacts): MemberLine[] {
  const configured = parseLines([...settings]);
  if (configured.length > 0) return configured;
  return parseLines((runtime?.env['ZOO_SERVERS'] ?? '').split(/\s+/).map((entry) => entry.split('=')));
}

function parseLines(pairs: readonly (readonly string[])[]): MemberLine[] {
  const lines = new Map<number, MemberLine>();
  for (const [key = '', value = ''] of pairs) {
    const id = Number(MEMBER_KEY.exec(key)?.[1]);
    if (Number.isNaN(id)) continue;
    const { host, electionPort } = parseServerLine(value);
    if (host !== undefined) lines.set(id, { id, host, electionPort });
  }
  return [...lines.values()];
}

/** Returns the id with which a server runs, or has last run. */
export function findActualId(server: ServerFacts): number | undefined {
  const reported = numericSetting(server, 'serverId');
  if (reported !== undefined) return reported;
  const entry = server.log?.entries.findLast(({ text }) => parseLineFields(text)?.memberId !== undefined);
  return entry ? parseLineFields(entry.text)?.memberId : numericSetting(server, 'myid');
}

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

export const findMember = ({ servers }: Facts, id: number): ServerFacts | undefined =>
  servers.find((server) => (findExpectedId(server) ?? findActualId(server)) === id);

/** Returns whether all members commit writes, each under an id of its own. */
export function hasDistinctIds({ servers, voters }: Facts): boolean {
  const ids = new Set(
    servers.filter(({ hasCommitted }) => hasCommitted).flatMap((server) => findActualId(server) ?? []),
  );
  return ids.size === servers.length && ids.size >= voters;
}
