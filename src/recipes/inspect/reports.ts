/** Reads locks and elections, and adds the owners of their contenders. */
import { readOwners, type LookupContext, type Owner } from '../../sessions/index.js';
import type { SessionSource } from '../../zookeeper/index.js';
import { contenderName, type Contender, type QueuedNode } from './contender.js';
import { findElections, findLocks } from './find-locks.js';
import { graphOf, sessionsOf, type WaitGraph } from './graph.js';
import { readHolders } from './holders.js';
import { declarationOf, inspectElection, inspectLock, ownElection, ownLock, withOwner } from './inspect.js';
import { watchHolder } from './watch-holder.js';

export interface GraphResult extends WaitGraph {
  /** The owner of each session. */
  readonly owners: Readonly<Record<string, Owner>>;
}

async function ownersOf(lookup: LookupContext, nodes: readonly (QueuedNode | null)[]) {
  const declarations = nodes.map((node) => node && declarationOf(node));
  const owners = await readOwners(lookup, declarations);
  return owners.of;
}

function reportDenied({ warn, onPartial }: LookupContext, denied: readonly string[], what: string): void {
  for (const path of denied) warn(`No permission to read "${path}": ${what} in it are not shown`);
  if (denied.length > 0) onPartial();
}

async function locksBelow(lookup: LookupContext, root: string) {
  const { states, denied } = await findLocks(lookup.session, { root, signal: lookup.signal });
  reportDenied(lookup, denied, 'locks');
  return states;
}

export async function reportLocks(lookup: LookupContext, root: string) {
  const states = await locksBelow(lookup, root);
  const all = states.flatMap(({ holders, waiters }) => [...holders, ...waiters]);
  const of = await ownersOf(lookup, all);
  return states.map((state) => ownLock(state, of));
}

export async function reportLock(lookup: LookupContext, path: string) {
  const { state, others } = await inspectLock(lookup.session, path);
  const all = [state, ...others].flatMap(({ holders, waiters }) => [...holders, ...waiters]);
  const of = await ownersOf(lookup, all);
  return { lock: ownLock(state, of), ...(others.length > 0 && { others: others.map((one) => ownLock(one, of)) }) };
}

export async function reportGraph(lookup: LookupContext, root: string): Promise<GraphResult> {
  const locks = await reportLocks(lookup, root);
  const graph = graphOf(locks, contenderName);
  const shown = new Set(sessionsOf(graph));
  const owners: Record<string, Owner> = {};
  for (const { session, owner } of locks.flatMap(({ holders, waiters }) => [...holders, ...waiters]))
    if (session !== null && shown.has(session)) owners[session] = owner;
  return { ...graph, owners };
}

export async function reportElections(lookup: LookupContext, root: string) {
  const { states, denied } = await findElections(lookup.session, { root, signal: lookup.signal });
  reportDenied(lookup, denied, 'elections');
  const all = states.flatMap(({ leader, candidates }) => [leader, ...candidates]);
  const of = await ownersOf(lookup, all);
  return states.map((state) => ownElection(state, of));
}

export async function reportElection(lookup: LookupContext, path: string) {
  const { state, others } = await inspectElection(lookup.session, path);
  const all = [state, ...others].flatMap(({ leader, candidates }) => [leader, ...candidates]);
  const of = await ownersOf(lookup, all);
  const election = ownElection(state, of);
  return { election, ...(others.length > 0 && { others: others.map((one) => ownElection(one, of)) }) };
}

/** Yields each change of the holders, see {@link watchHolder}. A released holder keeps the owner that it had. */
export async function* reportHolders(
  path: string,
  topic: 'lock' | 'election',
  { openLookup, ...source }: Omit<SessionSource, 'open'> & { readonly openLookup: () => Promise<LookupContext> },
) {
  let lookup!: LookupContext;
  const known = new Map<string, Contender>();
  const keyOf = ({ node, session }: QueuedNode): string => `${node} ${session ?? ''}`;
  const open = async () => {
    lookup = await openLookup();
    return lookup.session;
  };
  const events = watchHolder({ ...source, path, open, keyOf, look: (session) => readHolders(session, path, topic) });
  for await (const { type, time, held } of events) {
    const holder = known.get(keyOf(held)) ?? withOwner(await ownersOf(lookup, [held]))(held);
    if (type === 'acquired') known.set(keyOf(held), holder);
    else known.delete(keyOf(held));
    yield { type, time, path, holder };
  }
}
