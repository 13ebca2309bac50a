/** Queries every member of an ensemble for its connections and sessions. */
import type { DistinctServer, ServerInspector, Connection, IdentifiedServer } from '../connection/index.js';
import { hasReason, messageOf } from '../../errors.js';
import {
  isRejectedByKeeper,
  parseConnections,
  parseDump,
  parseWatches,
  type ClientConnection,
  type SessionDump,
} from '../../zookeeper/index.js';

export interface MemberConnection extends ClientConnection {
  /** The member's id; null if it does not report one. */
  readonly member: number | null;
}

/** The combined responses of all members. */
export interface SessionsView {
  /** The connections by session. A session has at most one connection. */
  readonly connections: ReadonlyMap<string, MemberConnection>;
  /** Every session that a member knows, with its timeout in milliseconds if the member reports it. */
  readonly timeouts: ReadonlyMap<string, number | null>;
  /** When each session expires unless the leader receives a heartbeat. */
  readonly expiries: ReadonlyMap<string, number>;
  /** The paths of ephemeral znodes by session, or null if no member reports them. */
  readonly ephemerals: ReadonlyMap<string, readonly string[]> | null;
  /** Watched paths by session; null if they were not requested, or if a member does not report them. */
  readonly watches: ReadonlyMap<string, readonly string[]> | null;
  /** Whether a member rejects `wchc`, the four-letter word that lists watches. */
  readonly rejectsWatches?: true;
  /** Whether a member that rejects `cons` or `dump` is ClickHouse Keeper. */
  readonly isKeeper?: true;
  /** The servers that did not list their connections, with the cause. */
  readonly failures: readonly { readonly server: string; readonly cause: string; readonly isRejected?: true }[];
  /** The addresses that reach a different server with each connection. */
  readonly balancers?: readonly string[];
  /** Whether two addresses have responded as the same member. */
  readonly hasRepeatedMember?: true;
  /** Whether a member has listed all sessions of the ensemble. */
  readonly hasAllSessions?: true;
  /** Whether every member was queried and has listed its connections. */
  readonly isComplete: boolean;
  readonly nowMs: number;
}

export interface ReadSessionsOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly withWatches?: boolean;
  /** Leaves out `dump`, so the view has neither ephemeral znodes nor the sessions without a connection. */
  readonly onlyConnections?: boolean;
  readonly now: () => number;
}

type Probes = Pick<ServerInspector, 'probe' | 'probeAnyServer'> & Pick<Connection, 'identifyServers'>;
type ProbeResult = string | Error;

interface ServerResponses extends Readonly<Record<'cons' | 'dump' | 'wchc', ProbeResult>> {
  readonly server: DistinctServer;
}

interface MemberResponses extends ServerResponses {
  readonly server: IdentifiedServer;
}

/** The number of queries that is enough to reach every server behind a round-robin balancer with a few servers. */
const MAX_BALANCER_QUERIES = 7;

/** Queries one server. It sends one word at a time, because each connection counts against `maxClientCnxns`. */
async function queryServer(
  server: DistinctServer,
  probes: Probes,
  options: ReadSessionsOptions,
): Promise<ServerResponses> {
  const { timeoutMs, signal, withWatches, onlyConnections } = options;
  const probe = server.isBalanced ? probes.probeAnyServer : probes.probe;
  const query = async (word: string): Promise<ProbeResult> => {
    if (onlyConnections && word !== 'cons') return new Error('it was not queried');
    return probe(server.address, word, { timeoutMs, signal }).catch((error: unknown) =>
      error instanceof Error ? error : new Error(messageOf(error)),
    );
  };
  if (server.isBalanced) return { server, ...(await queryBalancer(query)) };
  const cons = await query('cons');
  if (hasReason(cons, 'silent')) return { server, cons, dump: cons, wchc: cons };
  const dump = await query('dump');
  return { server, cons, dump, wchc: withWatches ? await query('wchc') : '' };
}

/** Queries a balancer repeatedly to collect connections and sessions, which cannot be attributed to a member. */
async function queryBalancer(query: (word: string) => Promise<ProbeResult>): Promise<Omit<ServerResponses, 'server'>> {
  const repeat = async (word: string, isEnough: (response: string) => boolean): Promise<ProbeResult[]> => {
    const responses: ProbeResult[] = [];
    while (responses.length < MAX_BALANCER_QUERIES) {
      const response = await query(word);
      responses.push(response);
      const isDone = response instanceof Error ? !hasReason(response, 'not-serving') : isEnough(response);
      if (isDone) break;
    }
    return responses;
  };
  const unattributable = new Error('it is unknown which server responds');
  const lists = await repeat('cons', () => false);
  const texts = lists.filter((response) => typeof response === 'string');
  // The AdminServer of a follower lists no sessions.
  const dumps = await repeat('dump', (response) => parseDump(response).timeouts.size > 0);
  const cons = texts.length > 0 ? texts.join('\n') : (lists[0] ?? unattributable);
  return { cons, dump: dumps.at(-1) ?? unattributable, wchc: unattributable };
}

/** Queries all servers in parallel. Servers that do not respond cause no error, but are listed in the view. */
export async function readSessions(
  servers: readonly DistinctServer[],
  probes: Probes,
  options: ReadSessionsOptions,
): Promise<SessionsView> {
  const { signal, withWatches = false, now } = options;
  const allResponses = await Promise.all(servers.map((server) => queryServer(server, probes, options)));
  const responses = await identifyMembers(allResponses, probes, options);
  signal.throwIfAborted();
  const connections = mergeConnections(responses);
  const dumps = responses.flatMap(({ dump }) => (dump instanceof Error ? [] : parseDump(dump, now())));
  const failures = listFailures(responses);
  const balancers = servers.filter(({ isBalanced }) => isBalanced).map(({ name }) => name);
  const isComplete = failures.length === 0 && coversAllMembers(responses.map(({ server }) => server));
  // A local session is known only to its own server.
  const hasLocalSessions = responses.some(({ dump }) => typeof dump === 'string' && /^Local Session/m.test(dump));
  const hasAllSessions = dumps.some(({ timeouts }) => timeouts.size > 0) && (isComplete || !hasLocalSessions);
  const watches = responses.map(({ wchc }) => wchc);
  return {
    connections,
    ...mergeDumps(dumps, connections),
    watches:
      withWatches && watches.every((text) => typeof text === 'string')
        ? new Map(watches.flatMap((text) => [...parseWatches(text)]))
        : null,
    ...(watches.some((response) => hasReason(response, 'not-whitelisted')) && { rejectsWatches: true }),
    ...(responses.some(({ cons, dump }) => [cons, dump].some(isRejectedByKeeper)) && { isKeeper: true }),
    failures,
    ...(balancers.length > 0 && { balancers }),
    ...(hasRepeatedMember(responses) && { hasRepeatedMember: true }),
    ...(hasAllSessions && { hasAllSessions }),
    isComplete,
    nowMs: now(),
  };
}

/** Identifies the servers that have responded, and drops the addresses that no member uses. */
async function identifyMembers(
  responses: readonly ServerResponses[],
  probes: Probes,
  { timeoutMs, signal }: ReadSessionsOptions,
): Promise<MemberResponses[]> {
  const servers = responses.map(({ server, cons }) => ({
    ...server,
    mayBeUnused: server.mayBeUnused && cons instanceof Error,
  }));
  const silent = responses.filter(({ cons }) => hasReason(cons, 'silent')).map(({ server }) => server.name);
  // An id is worth a session only if there are connections that can be attributed to it.
  const hasConnections = responses.some(({ cons }) => typeof cons === 'string');
  const identified = await probes.identifyServers(servers, {
    probe: probes.probe,
    timeoutMs,
    signal,
    isSkipped: ({ name, isBalanced }) => isBalanced || silent.includes(name),
    sessionTimeoutMs: hasConnections ? timeoutMs : undefined,
  });
  return responses
    .map((response, index) => ({ ...response, server: identified[index] as IdentifiedServer }))
    .filter(({ server }) => !server.isUnused);
}

function mergeConnections(responses: readonly MemberResponses[]): Map<string, MemberConnection> {
  const connections = new Map<string, MemberConnection>();
  for (const { server, cons } of responses) {
    if (cons instanceof Error) continue;
    for (const connection of parseConnections(cons))
      connections.set(connection.session, newestConnection({ ...connection, member: server.id }, connections));
  }
  return connections;
}

/** Returns whether two addresses have reported the same id, or the same session. */
function hasRepeatedMember(responses: readonly MemberResponses[]): boolean {
  const ids = responses.flatMap(({ server }) => server.id ?? []);
  const connections = responses.flatMap(({ cons }) => (cons instanceof Error ? [] : parseConnections(cons)));
  const sessions = new Set(connections.map(({ session }) => session));
  return new Set(ids).size < ids.length || sessions.size < connections.length;
}

function listFailures(responses: readonly ServerResponses[]): SessionsView['failures'] {
  return responses.flatMap(({ server, cons }) => {
    if (!(cons instanceof Error)) return [];
    const failure = { server: server.name, cause: cons.message };
    return hasReason(cons, 'not-whitelisted') ? { ...failure, isRejected: true as const } : failure;
  });
}

/** Returns whether each server has listed the members, and all of these are among the servers. */
function coversAllMembers(servers: readonly IdentifiedServer[]): boolean {
  const queriedIds = new Set(servers.map(({ id }) => id));
  return servers.every(({ members }) => members !== null && [...members.keys()].every((id) => queriedIds.has(id)));
}

/** Returns the newer of a session's connections. A client may move to another server before the old one notices. */
function newestConnection(
  connection: MemberConnection,
  known: ReadonlyMap<string, MemberConnection>,
): MemberConnection {
  const other = known.get(connection.session);
  return other && (other.establishedAtMs ?? 0) > (connection.establishedAtMs ?? 0) ? other : connection;
}

function mergeDumps(
  dumps: readonly SessionDump[],
  connections: SessionsView['connections'],
): Pick<SessionsView, 'timeouts' | 'expiries' | 'ephemerals'> {
  const timeouts = new Map<string, number | null>();
  for (const dump of dumps)
    for (const [session, timeoutMs] of dump.timeouts) timeouts.set(session, timeoutMs ?? timeouts.get(session) ?? null);
  for (const { session, timeoutMs } of connections.values())
    timeouts.set(session, timeoutMs ?? timeouts.get(session) ?? null);
  const ephemerals = new Map<string, readonly string[]>();
  // A member may lag behind, so the longest list is used.
  for (const dump of dumps)
    for (const [session, paths] of dump.ephemerals)
      if (paths.length >= (ephemerals.get(session)?.length ?? 0)) ephemerals.set(session, paths);
  return {
    timeouts,
    expiries: new Map(dumps.flatMap(({ expiries }) => [...expiries])),
    ephemerals: dumps.length === 0 ? null : ephemerals,
  };
}
