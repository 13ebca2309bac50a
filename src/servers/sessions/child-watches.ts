/**
 * Counts the watches on children. `wchc` lists only data watches, and `mntr` counts both kinds for the whole server.
 * The difference is the server's number of child watches. It can be attributed to a session only if it is zero, or if
 * no other session is connected to that server.
 */
import { loadServerInspector, type DistinctServer } from '../connection/index.js';
import { adviseWhitelist, findListingWarning, Metrics, parseConnections } from '../../zookeeper/index.js';
import { completeReport, readOwners, type Owners, type SessionReport } from './lookup.js';
import { serversOf, type LookupContext, type SessionlessLookupContext } from './lookup-context.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';

type SendWord = (server: DistinctServer, word: string) => Promise<string>;

const PROBE_TIMEOUT_MS = 2000;

interface ServerWatches {
  readonly name: string;
  /** The sessions that are connected to the server. */
  readonly sessions: readonly string[];
  /** The number of child watches on the server, or undefined if it does not report its watches. */
  readonly childWatches: number | undefined;
  /** Whether the total was the same before and after the data watches were listed. */
  readonly isExact: boolean;
}

/** What the servers report about sessions through four-letter words. */
export interface ServerSessionData {
  readonly owners: Owners;
  /** The watches on each server, or undefined if watches were not requested. */
  readonly servers: readonly ServerWatches[] | undefined;
}

export async function readServerSessionData(
  lookup: SessionlessLookupContext,
  withWatches: boolean,
): Promise<ServerSessionData> {
  if (!withWatches) return { owners: await readOwners(lookup, []), servers: undefined };
  const { connection, signal } = lookup;
  const { ServerInspector } = await loadServerInspector();
  const { probe } = new ServerInspector(connection, lookup);
  const send: SendWord = async ({ address, isBalanced }, word) => {
    if (isBalanced) return '';
    const options = { timeoutMs: PROBE_TIMEOUT_MS, signal };
    return probe(address, word, options).catch(
      ignoreError('The child watches are reported as unknown', { fallback: '' }),
    );
  };
  const servers = await serversOf(lookup);
  const metricsBefore = await Promise.all(servers.map((server) => readMetrics(server, send)));
  const warning = findListingWarning('wchc', metricsBefore);
  if (warning !== undefined) lookup.warn(warning);
  const owners = await readOwners(lookup, [], true);
  const { watches } = owners.view;
  if (watches === null) return { owners, servers: [] };

  const count = async (server: DistinctServer, index: number): Promise<ServerWatches> => {
    const total = totalOf(await readMetrics(server, send));
    const connected = parseConnections(await send(server, 'cons')).map((client) => client.session);
    const dataWatches = connected.reduce((sum, id) => sum + (watches.get(id)?.length ?? 0), 0);
    return {
      name: server.name,
      sessions: connected,
      childWatches: total === undefined ? undefined : Math.max(0, total - dataWatches),
      isExact: total !== undefined && total === totalOf(metricsBefore[index]) && total >= dataWatches,
    };
  };
  return { owners, servers: await Promise.all(servers.map(count)) };
}

/**
 * Lists the sessions, including their watches if those were read. Warns about child watches that cannot be attributed
 * to a session.
 */
export async function buildSessionReport(
  lookup: LookupContext,
  { owners, servers }: ServerSessionData,
): Promise<SessionReport> {
  const { session, warn } = lookup;
  const report = await completeReport(lookup, owners, servers !== undefined);
  if (!servers || report.view.watches === null) return report;
  const counts = servers.map((server) => ({ ...server, sessions: server.sessions.filter((id) => id !== session.id) }));
  const bySession = new Map<string, number>([[session.id, 0]]);
  for (const server of counts) {
    const perSession = childWatchesPerSession(server);
    if (perSession === undefined) warn(explainUnknown(server));
    else for (const id of server.sessions) bySession.set(id, perSession);
  }
  const sessions = report.sessions.map((entry) => ({
    ...entry,
    // Watches end with their connection.
    childWatches: entry.connected === false ? 0 : (bySession.get(entry.id) ?? null),
  }));
  return { ...report, sessions };
}

const readMetrics = (server: DistinctServer, send: SendWord): Promise<Metrics> =>
  Metrics.read(() => send(server, 'mntr'));

const totalOf = (metrics: Metrics | undefined): number | undefined => metrics?.value('watch_count');

/** Returns the number of child watches that each session of the server has, if that is known. */
function childWatchesPerSession({ sessions, childWatches, isExact }: ServerWatches): number | undefined {
  if (!isExact) return undefined;
  return childWatches === 0 || sessions.length === 1 ? childWatches : undefined;
}

function explainUnknown({ name, childWatches, isExact }: ServerWatches): string {
  if (childWatches === undefined)
    return `The child watches on ${name} are unknown, because "mntr" returned no count. ${adviseWhitelist(['mntr'])} if it is not listed yet`;
  if (!isExact)
    return `The watches on ${name} are changing, so its child watches cannot be attributed: there are about ${childWatches} in total`;
  const amount = formatCount(childWatches, 'child watch', 'child watches');
  return `${name} has ${amount}, but ZooKeeper does not report which of its sessions they belong to`;
}
