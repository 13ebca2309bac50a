/** Finds the owners of sessions: queries every server for its connections, and the engine for its containers. */
import {
  describeBalancer,
  loadServerInspector,
  type DistinctServer,
  type ConnectedSession,
  type InspectorOptions,
} from '../connection/index.js';
import { hasReason } from '../../errors.js';
import {
  canDumpBeSlow,
  findListingWarning,
  KEEPER_WHITELIST_KEY,
  Metrics,
  WHITELIST_KEY,
  type FourLetterProbe,
} from '../../zookeeper/index.js';
import { findClients, type Clients } from './clients.js';
import { hostOf, identifyOwner } from './identify-owner.js';
import { listSessions, type SessionEntry } from './list-sessions.js';
import type { DeclaredOwner, Owner } from './owner.js';
import { readDeclarations } from './read-declarations.js';
import { readSessions, type SessionsView } from './read-sessions.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';
import { rememberIdentities } from './remember-identities.js';

/** How long to wait for a member that does not respond. */
const PROBE_TIMEOUT_MS = 2000;

/** The owners of all sessions. */
export interface Owners {
  readonly view: SessionsView;
  /** The containers of the engine, or undefined if it is unavailable. */
  readonly clients: Clients | undefined;
  readonly of: (session: string | null, declared: DeclaredOwner | null) => Owner;
}

/** What is needed to look up who owns a session, a lock or a znode. */
export interface LookupContext extends ConnectedSession, InspectorOptions {
  readonly signal: AbortSignal;
  /** Called if the result is incomplete, because something could not be read. */
  readonly onPartial: () => void;
  /** Called, besides a warning, before a request that can block a server. */
  readonly onBlockingRequest?: () => void;
}

/** The part of a lookup context that is available without a session. */
export type SessionlessLookupContext = Omit<LookupContext, 'session'>;

/**
 * Reads the owners of all sessions. `declared` has what clients wrote about themselves. The containers that they name
 * are inspected, too.
 */
export async function readOwners(
  lookup: SessionlessLookupContext,
  declared: readonly (DeclaredOwner | null)[],
  withWatches = false,
): Promise<Owners> {
  const { connection, signal, warn } = lookup;
  const { ServerInspector } = await loadServerInspector();
  const { probe, probeAnyServer } = new ServerInspector(connection, lookup);
  const probes = { probe, probeAnyServer, identifyServers: rememberIdentities(connection) };
  const servers = await connection.findServers(signal);
  await warnAboutDump(servers, probeAnyServer, lookup);
  const view = await readSessions(servers, probes, {
    timeoutMs: PROBE_TIMEOUT_MS,
    signal,
    withWatches,
    now: () => Date.now(),
  });
  for (const name of view.balancers ?? []) warn(describeBalancer(name, 'all connections, or their members'));
  if (areSeveralEnsembles(servers))
    warn('The servers are not one ensemble: run "zkd doctor" to see which belong together');
  const rejecting = view.failures.filter(({ isRejected }) => isRejected).map(({ server }) => server);
  const remedy = view.isKeeper
    ? KEEPER_WHITELIST_KEY
    : `${connection.whitelistSource ?? WHITELIST_KEY}, or pass --admin-url`;
  if (rejecting.length > 0)
    warn(
      `The addresses of clients are unknown, because "cons" is not allowed on ${rejecting.join(', ')}: add conf, cons and dump to ${remedy}`,
    );
  const addresses = new Set(Array.from(view.connections.values(), ({ address }) => hostOf(address)));
  const ids = new Set(declared.map((owner) => owner?.container));
  const clients = await findClients(lookup, addresses, ids);
  return { view, clients, of: (session, declaration) => identifyOwner(session, declaration, view, clients) };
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

export interface SessionReport {
  readonly sessions: readonly SessionEntry[];
  readonly view: SessionsView;
}

export async function reportSessions(lookup: LookupContext): Promise<SessionReport> {
  return completeReport(lookup, await readOwners(lookup, []), false);
}

/** Adds to the servers' responses the information that can only be read through a ZooKeeper session. */
export async function completeReport(
  lookup: LookupContext,
  owners: Owners,
  withWatches: boolean,
): Promise<SessionReport> {
  const { session, warn, onPartial } = lookup;
  const { view: probedView, clients } = owners;
  const view = probedView.ephemerals ? probedView : await withOwnersOfEphemerals(probedView, lookup);
  for (const { server, cause, isRejected } of view.failures)
    if (!isRejected) warn(`${server} did not list its connections: ${cause}`);
  if (!view.isComplete && view.failures.length === 0 && !view.balancers)
    warn('The connection string does not list all members, so the connections of the unlisted members are unknown');
  if (withWatches && view.watches === null) warn(`The watches are unknown: ${explainUnknownWatches(view)}`);
  if (!view.isComplete) onPartial();
  const declared = session.chroot === null ? await readDeclarations(session, view.ephemerals ?? new Map()) : new Map();
  return { sessions: listSessions(view, clients, declared), view };
}

function explainUnknownWatches({ rejectsWatches, balancers }: SessionsView): string {
  if (rejectsWatches) return 'not every member allows the four-letter word wchc';
  return balancers ? 'behind a balancer, zkd cannot query each member' : 'not every member responded';
}

/**
 * Finds the sessions that own znodes by walking the tree, for servers without `dump`. The lists of ephemeral znodes are
 * used only if the whole tree can be read.
 */
async function withOwnersOfEphemerals(view: SessionsView, { session, signal }: LookupContext): Promise<SessionsView> {
  const { walk } = await import('../../znodes/index.js');
  const ephemerals = new Map<string, string[]>();
  let isTreeComplete = session.chroot === null;
  try {
    for await (const { path, stat, isDenied } of walk(session, '/', { signal })) {
      isTreeComplete &&= !isDenied;
      const owner = stat?.ephemeralOwner;
      if (!owner) continue;
      const paths = ephemerals.get(owner) ?? [];
      paths.push(path);
      ephemerals.set(owner, paths);
    }
  } catch (error) {
    if (!hasReason(error, 'no-auth', 'no-node')) throw error;
    logIgnoredError('The sessions are listed without their ephemeral znodes', error);
    return view;
  }
  const ownerEntries = [...ephemerals.keys()].map((id) => [id, null] as const);
  return {
    ...view,
    timeouts: new Map([...ownerEntries, ...view.timeouts]),
    ephemerals: isTreeComplete ? ephemerals : null,
  };
}
