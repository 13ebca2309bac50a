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
import { areSeveralEnsembles, searchOf, serversOf, type SessionlessLookupContext } from './lookup-context.js';
import { readSessions, type ReadSessionsOptions, type SessionsView } from './read-sessions.js';
import { rememberIdentities } from './remember-identities.js';

/** How long to wait for a member that does not respond. */
const PROBE_TIMEOUT_MS = 2000;

type ViewReader = (
  servers: readonly DistinctServer[],
  options: Pick<ReadSessionsOptions, 'withWatches' | 'onlyConnections'>,
) => Promise<SessionsView>;

export async function readAllSessions(lookup: SessionlessLookupContext, withWatches: boolean): Promise<SessionsView> {
  const readView = await createViewReader(lookup);
  const servers = await serversOf(lookup);
  warnAboutEnsembles(servers, lookup);
  const view = await readView(servers, { withWatches });
  warnAboutUnknownConnections(view, lookup);
  return view;
}

/**
 * Returns a view that describes at least these sessions. It searches for balancers only if the lists of connections
 * leave doubt, and needs `dump` only for a session without a connection.
 */
export async function readSomeSessions(
  lookup: SessionlessLookupContext,
  sessions: readonly string[],
): Promise<SessionsView> {
  const missesSession = ({ connections }: SessionsView): boolean => sessions.some((id) => !connections.has(id));
  const readView = await createViewReader(lookup);
  const search = await searchOf(lookup);
  let view = await readView(search.servers, { onlyConnections: true });
  const isDoubtful =
    view.hasRepeatedMember === true || missesSession(view) || sessions.some((id) => seemsMoved(id, view));
  const servers = isDoubtful ? await search.verify() : search.servers;
  warnAboutEnsembles(servers, lookup);
  if (describeRouting(servers) !== describeRouting(search.servers))
    view = await readView(servers, { onlyConnections: true });
  if (view.isComplete && missesSession(view)) view = await readView(servers, {});
  warnAboutUnknownConnections(view, lookup);
  return view;
}

/**
 * Returns whether a session is listed for another member than the one that has created it, whose id is its first byte.
 * Either it has moved, or the list and the member's id have come from different servers behind a balancer.
 */
function seemsMoved(session: string, { connections }: SessionsView): boolean {
  const member = connections.get(session)?.member ?? null;
  return member !== null && BigInt(member) % 256n !== BigInt(session) >> 56n;
}

/** Returns what decides how servers are queried. */
const describeRouting = (servers: readonly DistinctServer[]): string =>
  servers.map(({ name, isBalanced }) => `${name} ${isBalanced}`).join();

/** Finds the servers, and warns if they are not one ensemble. A lock can then be free on one and held on another. */
export async function checkServers(lookup: SessionlessLookupContext): Promise<void> {
  const { servers } = await searchOf(lookup);
  warnAboutEnsembles(servers, lookup);
}

function warnAboutEnsembles(servers: readonly DistinctServer[], { warn }: SessionlessLookupContext): void {
  if (areSeveralEnsembles(servers))
    warn('The servers are not one ensemble: run "zkd doctor" to see which belong together');
}

async function createViewReader(lookup: SessionlessLookupContext): Promise<ViewReader> {
  const { connection, signal } = lookup;
  const { ServerInspector } = await loadServerInspector();
  const { probeAdminFirst, probeAnyServer } = new ServerInspector(connection, lookup);
  const probes = { probe: probeAdminFirst, probeAnyServer, identifyServers: rememberIdentities(connection) };
  return async (servers, options) => {
    if (!options.onlyConnections) await warnAboutDump(servers, probeAnyServer, lookup);
    return readSessions(servers, probes, { ...options, timeoutMs: PROBE_TIMEOUT_MS, signal, now: () => Date.now() });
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
