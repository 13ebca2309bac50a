/** Lists all sessions of an ensemble with their owners. Pure. */
import type { Clients } from './clients.js';
import { identifyOwner } from './identify-owner.js';
import type { DeclaredOwner, Owner } from './owner.js';
import type { SessionsView } from './read-sessions.js';
import { compare } from '../../runtime/compare.js';

export interface SessionEntry {
  readonly id: string;
  /** The client's `ip:port`, or null while the session has no connection. */
  readonly address: string | null;
  readonly member: number | null;
  readonly timeoutMs: number | null;
  /** Number of ephemeral nodes; null if no member reports it. */
  readonly ephemerals: number | null;
  /** The number of paths whose data or existence the session watches; null if it was not requested or not reported. */
  readonly watches: number | null;
  /** The number of paths whose children the session watches; null if it was not requested or is unknown. */
  readonly childWatches: number | null;
  /** Whether the session has a connection, or null if not every member has listed its connections. */
  readonly connected: boolean | null;
  readonly lastOperation: string | null;
  /** Whether the container that the client reports as its own is no longer running. */
  readonly containerGone: boolean;
  readonly owner: Owner;
}

/** Returns all sessions, sorted by id. `declared` has what each client wrote about itself, by session. */
export function listSessions(
  view: SessionsView,
  clients: Clients | undefined,
  declared: ReadonlyMap<string, DeclaredOwner> = new Map(),
): SessionEntry[] {
  const ids = new Set([...view.timeouts.keys(), ...view.connections.keys()]);
  return [...ids].sort(compareSessionIds).map((id) => {
    const connection = view.connections.get(id);
    const owner = identifyOwner(id, declared.get(id) ?? null, view, clients);
    return {
      id,
      address: owner.address,
      member: owner.member,
      timeoutMs: connection?.timeoutMs ?? view.timeouts.get(id) ?? null,
      ephemerals: view.ephemerals === null ? null : (view.ephemerals.get(id)?.length ?? 0),
      watches: watchedPathsOf(id, view)?.length ?? null,
      childWatches: null,
      connected: isConnected(id, view),
      lastOperation: connection?.lastOperation ?? null,
      containerGone: isContainerGone(declared.get(id), clients),
      owner,
    };
  });
}

function isConnected(id: string, { connections, isComplete }: SessionsView): boolean | null {
  if (connections.has(id)) return true;
  return isComplete ? false : null;
}

/**
 * Returns the paths that a session watches, or null if they are unknown. Only the member to which the session is
 * connected knows them.
 */
export function watchedPathsOf(
  id: string,
  { watches, connections, isComplete }: SessionsView,
): readonly string[] | null {
  if (watches === null) return null;
  return watches.get(id) ?? (isComplete || connections.has(id) ? [] : null);
}

function isContainerGone(declared: DeclaredOwner | undefined, clients: Clients | undefined): boolean {
  if (!clients || declared?.container === undefined || declared.container === null) return false;
  const container = clients.containers.find(({ id }) => id === declared.container);
  return (
    container !== undefined &&
    container.state !== 'running' &&
    container.state !== 'paused' &&
    container.state !== 'restarting'
  );
}

const compareSessionIds = (a: string, b: string): number => a.length - b.length || compare(a, b);
