/** Builds the graph of sessions that wait for each other across locks, and finds deadlocks in it. Pure. */
import { escapeLine } from '../../runtime/text/encode-text.js';
import type { LockState, QueuedNode } from './contender.js';

export interface WaitEdge {
  /** The session that waits. */
  readonly waiter: string;
  /** The session that holds the lock. It is the waiter's own if one of its threads waits for another. */
  readonly holder: string;
  /** Path of the lock. */
  readonly lock: string;
  /** The names that the session's waiting contenders give themselves; absent if there are none. */
  readonly waiterNames?: readonly string[];
  /** The names that the session's lock holders give themselves; absent if there are none. */
  readonly holderNames?: readonly string[];
}

/** A wait for a persistent znode, which no session can release. */
export interface OrphanWait {
  readonly waiter: string;
  /** Full path of the znode that holds the lock. */
  readonly node: string;
  readonly lock: string;
}

export interface WaitGraph {
  readonly edges: readonly WaitEdge[];
  /** Groups of sessions that wait for each other in a cycle. */
  readonly deadlocks: readonly (readonly string[])[];
  /** The waits for persistent znodes; absent if there are none. */
  readonly orphanWaits?: readonly OrphanWait[];
}

/** One wait of a session. It ends when all of these sessions release the lock, or, for a semaphore, when one does. */
interface Need {
  readonly of: readonly string[];
  readonly isAny: boolean;
}

type NameOf<Who> = (contender: Who) => string | null;

/**
 * Builds the graph, in which every waiter waits for the holders of its lock. A session is in a deadlock if one of its
 * waits can never end. A session that waits for itself is not, because it may have several threads.
 */
export function graphOf<Who extends QueuedNode>(
  locks: readonly LockState<Who>[],
  nameOf: NameOf<Who> = () => null,
): WaitGraph {
  const orphanWaits = locks.flatMap(orphanWaitsOf);
  return {
    edges: locks.flatMap((lock) => edgesOf(lock, nameOf)),
    deadlocks: deadlocksOf(needsOf(locks)),
    ...(orphanWaits.length > 0 && { orphanWaits }),
  };
}

/** Returns one edge for each pair of a waiting and a holding session. */
function edgesOf<Who extends QueuedNode>({ path, holders, waiters }: LockState<Who>, nameOf: NameOf<Who>): WaitEdge[] {
  const holding = [...namesBySession(holders, nameOf)];
  return [...namesBySession(waiters, nameOf)].flatMap(([waiter, waiterNames]) =>
    holding.map(([holder, holderNames]) => ({
      waiter,
      holder,
      lock: path,
      ...(waiterNames.size > 0 && { waiterNames: [...waiterNames] }),
      ...(holderNames.size > 0 && { holderNames: [...holderNames] }),
    })),
  );
}

function namesBySession<Who extends QueuedNode>(
  contenders: readonly Who[],
  nameOf: NameOf<Who>,
): Map<string, Set<string>> {
  const sessions = new Map<string, Set<string>>();
  for (const contender of contenders) {
    if (contender.session === null) continue;
    const names = sessions.get(contender.session) ?? new Set<string>();
    const name = nameOf(contender);
    if (name !== null) names.add(name);
    sessions.set(contender.session, names);
  }
  return sessions;
}

function orphanWaitsOf({ path, holders, waiters }: LockState<QueuedNode>): OrphanWait[] {
  const orphans = holders.filter(({ session }) => session === null);
  const waiting = new Set(waiters.flatMap(({ session }) => session ?? []));
  return [...waiting].flatMap((waiter) => orphans.map(({ node }) => ({ waiter, node, lock: path })));
}

/** Returns the waits of each session for other sessions. */
function needsOf(locks: readonly LockState<QueuedNode>[]): Map<string, Need[]> {
  const needs = new Map<string, Need[]>();
  for (const { kind, holders, waiters } of locks) {
    const sessions = new Map([...holders, ...waiters].map(({ node, session }) => [node, session]));
    const holding = new Set(holders.map(({ session }) => session));
    for (const { session, waitsFor } of waiters) {
      if (session === null) continue;
      // If the session also holds this lock, the waiters ahead of it are waiting for it. That is not a deadlock.
      const awaited = holding.has(session) ? holders.map(({ node }) => node) : waitsFor;
      const of = awaited.flatMap((node) => sessions.get(node) ?? []).filter((other) => other !== session);
      const isAny = kind === 'semaphore' && awaited.length > 1;
      needs.set(session, [...(needs.get(session) ?? []), { of, isAny }]);
    }
  }
  return needs;
}

/**
 * Finds the deadlocks. It repeatedly removes every session whose waits can all end. The remaining sessions are stuck,
 * and the cycles among them are deadlocks.
 */
function deadlocksOf(needs: ReadonlyMap<string, readonly Need[]>): string[][] {
  const stuck = new Set(needs.keys());
  const canEnd = ({ of, isAny }: Need): boolean =>
    isAny ? of.length === 0 || of.some((one) => !stuck.has(one)) : of.every((one) => !stuck.has(one));
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const session of stuck) {
      if (!needs.get(session)?.every(canEnd)) continue;
      stuck.delete(session);
      hasChanged = true;
    }
  }
  const next = (session: string): string[] =>
    (needs.get(session) ?? []).flatMap(({ of }) => of).filter((one) => stuck.has(one));
  return cyclesIn([...stuck].sort(), next);
}

/**
 * Finds the strongly connected components with more than one member, by Tarjan's algorithm. It uses an explicit stack,
 * because long chains of waiters would overflow the call stack.
 */
function cyclesIn(nodes: readonly string[], next: (node: string) => readonly string[]): string[][] {
  const index = new Map<string, number>();
  const low = new Map<string, number>();
  const open: string[] = [];
  const isOpen = new Set<string>();
  const cycles: string[][] = [];
  const lower = (node: string, value: number): void => {
    low.set(node, Math.min(low.get(node) ?? value, value));
  };
  const enter = (node: string): Visit => {
    index.set(node, index.size);
    lower(node, index.size - 1);
    open.push(node);
    isOpen.add(node);
    return { node, left: [...next(node)] };
  };
  const leave = (node: string): void => {
    if (low.get(node) !== index.get(node)) return;
    const component = open.splice(open.lastIndexOf(node));
    for (const one of component) isOpen.delete(one);
    if (component.length > 1) cycles.push(component.sort());
  };
  for (const root of nodes) {
    const path = index.has(root) ? [] : [enter(root)];
    for (let visit = path.at(-1); visit; visit = path.at(-1)) {
      const other = visit.left.pop();
      if (other === undefined) {
        path.pop();
        leave(visit.node);
        const above = path.at(-1);
        if (above) lower(above.node, low.get(visit.node) ?? 0);
      } else if (!index.has(other)) {
        path.push(enter(other));
      } else if (isOpen.has(other)) {
        lower(visit.node, index.get(other) ?? 0);
      }
    }
  }
  return cycles;
}

interface Visit {
  readonly node: string;
  readonly left: string[];
}

/** Returns each session that waits or is waited for. */
export function sessionsOf({ edges, orphanWaits = [] }: Omit<WaitGraph, 'deadlocks'>): string[] {
  const connected = edges.flatMap(({ waiter, holder }) => [waiter, holder]);
  return [...new Set([...connected, ...orphanWaits.map(({ waiter }) => waiter)])];
}

/** Quotes any text as one Graphviz string. */
const quote = (text: string): string => `"${escapeLine(text).replace(/[\\"]/g, '\\$&')}"`;

/** Returns the graph as the lines of a Graphviz file. `label` returns the display name of a session. */
export function toDot({ edges, deadlocks, orphanWaits = [] }: WaitGraph, label: (session: string) => string): string[] {
  const isDead = new Set(deadlocks.flat());
  const sessions = sessionsOf({ edges, orphanWaits }).sort();
  return [
    'digraph locks {',
    ...sessions.map(
      (session) => `  ${quote(session)} [label=${quote(label(session))}${isDead.has(session) ? ', color=red' : ''}];`,
    ),
    ...edges.map(({ waiter, holder, lock }) => {
      const isRed = waiter !== holder && isDead.has(waiter) && isDead.has(holder);
      return `  ${quote(waiter)} -> ${quote(holder)} [label=${quote(lock)}${isRed ? ', color=red' : ''}];`;
    }),
    ...orphanWaits.map(({ waiter, node, lock }) => `  ${quote(waiter)} -> ${quote(node)} [label=${quote(lock)}];`),
    '}',
  ];
}
