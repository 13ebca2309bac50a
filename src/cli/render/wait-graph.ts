/** Formats the graph of sessions that wait for locks. */
import type { GraphResult } from '../../services/recipes/index.js';
import type { Style } from '../terminal/style.js';
import { describeNamedOwner } from './contender.js';

function describeSession({ owners }: GraphResult, session: string, names: readonly string[] = []): string {
  const owner = owners[session];
  return owner ? `${describeNamedOwner(owner, names)} ${session}` : session;
}

/**
 * Returns a function that describes a session. The description includes the names that the session's contenders have
 * declared anywhere in the graph.
 */
export function sessionLabels(graph: GraphResult): (session: string) => string {
  const names = new Map<string, Set<string>>();
  const add = (session: string, added: readonly string[] = []): void => {
    names.set(session, new Set([...(names.get(session) ?? []), ...added]));
  };
  for (const { waiter, holder, waiterNames, holderNames } of graph.edges) {
    add(holder, holderNames);
    add(waiter, waiterNames);
  }
  return (session) => describeSession(graph, session, [...(names.get(session) ?? [])]);
}

/** Returns one line for each session that waits for another, and one for each deadlock. */
export function renderWaitGraph(graph: GraphResult, style: Style): string[] {
  const { edges, deadlocks, orphanWaits = [] } = graph;
  const label = sessionLabels(graph);
  const waitsFor = style.faint('waits for');
  return [
    ...edges.map(({ waiter, holder, lock, waiterNames, holderNames }) => {
      const location = style.faint(`at ${lock}${waiter === holder ? ' (same session)' : ''}`);
      const waiting = describeSession(graph, waiter, waiterNames);
      return `${waiting} ${waitsFor} ${describeSession(graph, holder, holderNames)} ${location}`;
    }),
    ...orphanWaits.map(
      ({ waiter, node }) => `${label(waiter)} ${waitsFor} ${node}${style.faint(', which belongs to no session')}`,
    ),
    ...deadlocks.map((sessions) => `${style.bad('deadlock')}: ${sessions.map(label).join(', ')}`),
  ];
}
