/** Decides what to ask the servers about sessions, and warns about what limits the responses. */
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  canDumpBeSlow,
  findListingWarning,
  KEEPER_WHITELIST_KEY,
  Metrics,
  WHITELIST_KEY,
  type FourLetterProbe,
} from '../../zookeeper/index.js';
import { describeBalancer, loadServerInspector, type DistinctServer } from '../connection/index.js';
import { serversOf, type SessionlessLookupContext } from './lookup-context.js';
import { readSessions, type ReadSessionsOptions, type SessionsView } from './read-sessions.js';
import { rememberIdentities } from './remember-identities.js';

/** How long to wait for a member that does not respond. */
const PROBE_TIMEOUT_MS = 2000;

type ViewReader = (options: Pick<ReadSessionsOptions, 'withWatches' | 'onlyConnections'>) => Promise<SessionsView>;

export async function readAllSessions(lookup: SessionlessLookupContext, withWatches: boolean): Promise<SessionsView> {
  const readView = await createViewReader(lookup);
  return readView({ withWatches });
}

/** Returns a view that describes at least these sessions. `dump` is needed only for a session without a connection. */
export async function readSomeSessions(
  lookup: SessionlessLookupContext,
  sessions: readonly string[],
): Promise<SessionsView> {
  const readView = await createViewReader(lookup);
  const view = await readView({ onlyConnections: true });
  const isAnyDisconnected = view.isComplete && sessions.some((session) => !view.connections.has(session));
  return isAnyDisconnected ? readView({}) : view;
}

/** Finds the servers, and warns if they are not one ensemble. A lock can then be free on one and held on another. */
export async function checkServers(lookup: SessionlessLookupContext): Promise<DistinctServer[]> {
  const servers = await serversOf(lookup);
  if (areSeveralEnsembles(servers))
    lookup.warn('The servers are not one ensemble: run "zkd doctor" to see which belong together');
  return servers;
}

async function createViewReader(lookup: SessionlessLookupContext): Promise<ViewReader> {
  const { connection, signal } = lookup;
  const { ServerInspector } = await loadServerInspector();
  const { probe, probeAnyServer } = new ServerInspector(connection, lookup);
  const probes = { probe, probeAnyServer, identifyServers: rememberIdentities(connection) };
  const servers = await checkServers(lookup);
  return async (options) => {
    if (!options.onlyConnections) await warnAboutDump(servers, probeAnyServer, lookup);
    const query = { ...options, timeoutMs: PROBE_TIMEOUT_MS, signal, now: () => Date.now() };
    const view = await readSessions(servers, probes, query);
    warnAboutUnknownConnections(view, lookup);
    return view;
  };
}

function warnAboutUnknownConnections(view: SessionsView, { connection, warn }: SessionlessLookupContext): void {
  for (const name of view.balancers ?? []) warn(describeBalancer(name, 'all connections, or their members'));
  const rejecting = view.failures.filter(({ isRejected }) => isRejected).map(({ server }) => server);
  if (rejecting.length === 0) return;
  const remedy = view.isKeeper
    ? KEEPER_WHITELIST_KEY
    : `${connection.whitelistSource ?? WHITELIST_KEY}, or pass --admin-url`;
  warn(
    `The addresses of clients are unknown, because "cons" is not allowed on ${rejecting.join(', ')}: add conf, cons and dump to ${remedy}`,
  );
}

/** Warns if `dump` can block the servers. All of them have the same ephemeral znodes, so one is queried. */
async function warnAboutDump(
  servers: readonly DistinctServer[],
  probe: FourLetterProbe,
  { signal, warn, onBlockingRequest }: SessionlessLookupContext,
): Promise<void> {
  const server = servers.find(({ znodes = null }) => canDumpBeSlow(znodes));
  if (!server) return;
  const metrics = await Metrics.read(() =>
    probe(server.address, 'mntr', { timeoutMs: PROBE_TIMEOUT_MS, signal }),
  ).catch(ignoreError('The number of ephemeral znodes is needed only for a warning'));
  const warning = findListingWarning('dump', [metrics]);
  if (warning === undefined) return;
  warn(warning);
  onBlockingRequest?.();
}

function areSeveralEnsembles(servers: readonly DistinctServer[]): boolean {
  const responsive = servers.filter(({ states }) => states.length > 0);
  const hasSeveral = responsive.length > 1 || responsive.some(({ isBalanced }) => isBalanced);
  const leaders = servers.filter(({ states, isBalanced }) => !isBalanced && states.join() === 'leader');
  return leaders.length > 1 || (hasSeveral && servers.some(({ states }) => states.includes('standalone')));
}
