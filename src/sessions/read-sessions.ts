/** Asks every ensemble member for its connections and sessions. */
import type { DistinctServer, ServerInspector } from '../connection/index.js';
import { hasReason, messageOf } from '../errors.js';
import {
  parseServerConfiguration,
  parseConnections,
  parseDump,
  parseWatches,
  type ClientConnection,
  type SessionDump,
} from '../zookeeper/index.js';

export interface MemberConnection extends ClientConnection {
  /** The member's id; null if it does not report one. */
  readonly member: number | null;
}

/** The combined answers of all members. */
export interface SessionsView {
  /** By session. A session has at most one connection. */
  readonly connections: ReadonlyMap<string, MemberConnection>;
  /** Every session that a member knows, with its timeout in milliseconds if the member reports it. */
  readonly timeouts: ReadonlyMap<string, number | null>;
  /** When each session expires unless the leader receives a heartbeat. */
  readonly expiries: ReadonlyMap<string, number>;
  /** Paths by session; null if no member reports them. */
  readonly ephemerals: ReadonlyMap<string, readonly string[]> | null;
  /** Watched paths by session; null if they were not requested, or if a member does not report them. */
  readonly watches: ReadonlyMap<string, readonly string[]> | null;
  /** Whether a member does not allow the word that lists watches. */
  readonly rejectsWatches?: true;
  /** The servers that did not list their connections, with the cause. */
  readonly silent: readonly { readonly server: string; readonly cause: string; readonly isRefusal?: true }[];
  /** The addresses that reach another server with each connection. */
  readonly balancers?: readonly string[];
  /** Whether a member has listed all sessions of the ensemble. */
  readonly hasAllSessions?: true;
  /** Whether every member was asked and has listed its connections. */
  readonly isComplete: boolean;
  readonly nowMs: number;
}

export interface ReadSessionsOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly withWatches?: boolean;
  readonly now: () => number;
}

type Probes = Pick<ServerInspector, 'probe' | 'askAnyServer'>;
type Answer = string | Error;

interface Answers extends Readonly<Record<'cons' | 'dump' | 'conf' | 'wchc', Answer>> {
  readonly server: DistinctServer;
}

/** Enough to reach each of a few servers behind a round-robin balancer. */
const BALANCER_QUERIES = 7;

/** Sends one word at a time, because each connection counts against `maxClientCnxns`. */
async function queryServer(server: DistinctServer, probes: Probes, options: ReadSessionsOptions): Promise<Answers> {
  const { timeoutMs, signal, withWatches } = options;
  const ask = server.isBalanced ? probes.askAnyServer : probes.probe;
  const query = (word: string): Promise<Answer> =>
    ask(server.address, word, { timeoutMs, signal }).catch((error: unknown) =>
      error instanceof Error ? error : new Error(messageOf(error)),
    );
  if (server.isBalanced) return { server, ...(await queryBalancer(query)) };
  const cons = await query('cons');
  if (hasReason(cons, 'silent')) return { server, cons, dump: cons, conf: cons, wchc: cons };
  const dump = await query('dump');
  const conf = await query('conf');
  return { server, cons, dump, conf, wchc: withWatches ? await query('wchc') : '' };
}

/** A connection or a session exists whoever lists it. But no answer can be attributed to a member. */
async function queryBalancer(query: (word: string) => Promise<Answer>): Promise<Omit<Answers, 'server'>> {
  const repeat = async (word: string, isEnough: (answer: string) => boolean): Promise<Answer[]> => {
    const answers: Answer[] = [];
    while (answers.length < BALANCER_QUERIES) {
      const answer = await query(word);
      answers.push(answer);
      if (answer instanceof Error ? !hasReason(answer, 'not-serving') : isEnough(answer)) break;
    }
    return answers;
  };
  const unknown = new Error('it is unknown which server answers');
  const lists = await repeat('cons', () => false);
  const texts = lists.filter((answer) => typeof answer === 'string');
  // The AdminServer of a follower lists no sessions.
  const dumps = await repeat('dump', (answer) => parseDump(answer).timeouts.size > 0);
  const cons = texts.length > 0 ? texts.join('\n') : (lists[0] ?? unknown);
  return { cons, dump: dumps.at(-1) ?? unknown, conf: unknown, wchc: unknown };
}

/** Queries all servers in parallel. Does not reject if some do not answer: the view lists them. */
export async function readSessions(
  servers: readonly DistinctServer[],
  probes: Probes,
  options: ReadSessionsOptions,
): Promise<SessionsView> {
  const { signal, withWatches = false, now } = options;
  const answers = withoutUnusedAddresses(await Promise.all(servers.map((one) => queryServer(one, probes, options))));
  signal.throwIfAborted();
  const connections = new Map<string, MemberConnection>();
  for (const { cons, conf } of answers) {
    const said = conf instanceof Error ? undefined : parseServerConfiguration(conf);
    // A standalone server calls itself 0, and is member 1 in the status.
    const member = said?.serverId === 0 && said.servers.size === 0 ? 1 : (said?.serverId ?? null);
    for (const connection of cons instanceof Error ? [] : parseConnections(cons))
      connections.set(connection.session, newest({ ...connection, member }, connections));
  }
  const dumps = answers.flatMap(({ dump }) => (dump instanceof Error ? [] : parseDump(dump, now())));
  const silent = answers.flatMap(({ server, cons }) =>
    cons instanceof Error
      ? {
          server: server.name,
          cause: cons.message,
          ...(hasReason(cons, 'not-whitelisted') && { isRefusal: true as const }),
        }
      : [],
  );
  const balancers = servers.filter(({ isBalanced }) => isBalanced).map(({ name }) => name);
  const isComplete = silent.length === 0 && areAllAsked(answers.map(({ conf }) => conf));
  // Only its own server knows a local session.
  const hasLocalSessions = answers.some(({ dump }) => typeof dump === 'string' && /^Local Session/m.test(dump));
  const hasAllSessions = dumps.some(({ timeouts }) => timeouts.size > 0) && (isComplete || !hasLocalSessions);
  const watches = answers.map(({ wchc }) => wchc);
  return {
    connections,
    ...mergeDumps(dumps, connections),
    watches:
      withWatches && watches.every((text) => typeof text === 'string')
        ? new Map(watches.flatMap((text) => [...parseWatches(text)]))
        : null,
    ...(watches.some((answer) => hasReason(answer, 'not-whitelisted')) && { rejectsWatches: true }),
    silent,
    ...(balancers.length > 0 && { balancers }),
    ...(hasAllSessions && { hasAllSessions }),
    isComplete,
    nowMs: now(),
  };
}

/** Leaves out the addresses of a name that do not answer, if all members have answered at the others. */
function withoutUnusedAddresses(answers: readonly Answers[]): readonly Answers[] {
  const used = answers.filter(({ server, cons }) => !(server.mayBeUnused && cons instanceof Error));
  return used.length > 0 && areAllAsked(used.map(({ conf }) => conf)) ? used : answers;
}

/**
 * Whether the given servers are all members: each member lists the whole ensemble, and a standalone server lists none.
 */
function areAllAsked(answers: readonly (string | Error)[]): boolean {
  const configurations = answers.map((conf) => (conf instanceof Error ? null : parseServerConfiguration(conf)));
  const asked = new Set(configurations.map((conf) => conf?.serverId));
  return configurations.every((conf) => conf !== null && [...conf.servers.keys()].every((id) => asked.has(id)));
}

/** A client may have moved to another server before the old one notices. */
function newest(connection: MemberConnection, known: ReadonlyMap<string, MemberConnection>): MemberConnection {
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
  // A member may lag behind, so the longest list counts.
  for (const dump of dumps)
    for (const [session, paths] of dump.ephemerals)
      if (paths.length >= (ephemerals.get(session)?.length ?? 0)) ephemerals.set(session, paths);
  return {
    timeouts,
    expiries: new Map(dumps.flatMap(({ expiries }) => [...expiries])),
    ephemerals: dumps.length === 0 ? null : ephemerals,
  };
}
