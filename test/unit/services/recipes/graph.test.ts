import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { renderDot } from '../../../../src/cli/render/sessions/wait-graph.js';
import type { LockKind, LockState, QueuedNode } from '../../../../src/services/recipes/inspect/contender.js';
import { buildWaitGraph, listContendedLocks } from '../../../../src/services/recipes/inspect/graph.js';

/** Builds a lock from one-letter session names. Each waiter waits for the one before it. */
function lock(path: string, holding: string, waiting: string, kind: LockKind = 'mutex'): LockState<QueuedNode> {
  const node = (session: string, index: number, waitsFor: readonly string[]): QueuedNode => ({
    node: `${path}/${index}${session}`,
    sequence: index,
    mode: kind === 'semaphore' ? 'lease' : 'exclusive',
    session: session === '-' ? null : session,
    data: '',
    since: '2026-01-01T00:00:00.000Z',
    ageMs: 0,
    position: waitsFor.length === 0 ? 0 : index,
    waitsFor,
  });
  const holders = Array.from(holding, (session, index) => node(session, index, []));
  const waiters: QueuedNode[] = [];
  for (const session of waiting) {
    const before = waiters.at(-1);
    waiters.push(
      node(session, holders.length + waiters.length, before ? [before.node] : holders.map((holder) => holder.node)),
    );
  }
  return {
    path,
    recipe: 'curator-mutex',
    kind,
    held: holders.length > 0,
    capacity: holders.length,
    holders,
    waiters,
    warnings: [],
  };
}

const deadlocks = (...locks: LockState<QueuedNode>[]): string[] =>
  buildWaitGraph(locks).deadlocks.map((sessions) => sessions.join(''));

describe('the wait graph', () => {
  it('has one edge for each pair of a waiter and a holder of its lock', () => {
    expect(buildWaitGraph([lock('/x', 'ab', 'cdc', 'semaphore'), lock('/y', 'c', '')]).edges).toEqual([
      { waiter: 'c', holder: 'a', lock: '/x' },
      { waiter: 'c', holder: 'b', lock: '/x' },
      { waiter: 'd', holder: 'a', lock: '/x' },
      { waiter: 'd', holder: 'b', lock: '/x' },
    ]);
  });

  it('has no edge for a node that belongs to no session, but lists the wait for it', () => {
    expect(buildWaitGraph([lock('/x', '-', 'a'), lock('/y', 'a', '-')])).toEqual({
      edges: [],
      deadlocks: [],
      orphanWaits: [{ waiter: 'a', node: '/x/0-', lock: '/x' }],
    });
  });
});

describe('deadlock detection', () => {
  it.each<[string, string[], LockState<QueuedNode>[]]>([
    ['two sessions that each hold what the other needs', ['ab'], [lock('/x', 'a', 'b'), lock('/y', 'b', 'a')]],
    ['three sessions in a cycle', ['abc'], [lock('/x', 'a', 'b'), lock('/y', 'b', 'c'), lock('/z', 'c', 'a')]],
    ['a waiter outside the cycle', ['ab'], [lock('/x', 'a', 'b'), lock('/y', 'b', 'a'), lock('/z', 'a', 'd')]],
    [
      'two deadlocks at once',
      ['ab', 'cd'],
      [lock('/1', 'a', 'b'), lock('/2', 'b', 'a'), lock('/3', 'c', 'd'), lock('/4', 'd', 'c')],
    ],
    ['a waiter between two deadlocked ones', ['abc'], [lock('/x', 'c', 'ab'), lock('/y', 'b', 'c')]],
    ['a semaphore whose holders all wait', ['abc'], [lock('/x', 'ab', 'c', 'semaphore'), lock('/y', 'c', 'ab')]],
    ['a semaphore with one holder that can continue', [], [lock('/x', 'ab', 'c', 'semaphore'), lock('/y', 'c', 'a')]],
    [
      'a writer behind readers of which one is blocked',
      ['ac'],
      [lock('/x', 'ab', 'c', 'read-write'), lock('/y', 'c', 'a')],
    ],
    ['a chain without a cycle', [], [lock('/x', 'a', 'b'), lock('/y', 'b', 'c'), lock('/z', 'c', 'd')]],
    ['a session that waits for itself', [], [lock('/x', 'a', 'a')]],
    ['a session that queues between two threads of the holder', [], [lock('/x', 'a', 'ba')]],
    [
      'a semaphore with one holder that waits only for itself',
      [],
      [lock('/x', 'ab', 'c', 'semaphore'), lock('/y', 'c', 'a'), lock('/z', 'b', 'b')],
    ],
    ['two readers that both want to write', ['ab'], [lock('/x', 'ab', 'ab', 'read-write')]],
  ])('handles %s', (_, expected, locks) => {
    expect(deadlocks(...locks)).toEqual(expected);
  });

  it('finds exactly the cycles among sessions that hold one mutex each', async () => {
    const sessions = Array.from('abcdefgh');
    // Each session holds the lock with its own name, and waits for at most one other lock.
    await fc.assert(
      fc.property(fc.array(fc.option(fc.nat(7)), { minLength: 8, maxLength: 8 }), (wants) => {
        const awaitedBy = (one: string): string | undefined => sessions[wants[sessions.indexOf(one)] ?? -1];
        // Each lock has at most one waiter, so that the order in the queue does not matter.
        const taken = new Set<string>();
        const waits = new Map<string, string>();
        for (const one of sessions) {
          const other = awaitedBy(one);
          if (other === undefined || other === one || taken.has(other)) continue;
          taken.add(other);
          waits.set(one, other);
        }
        const isInCycle = (one: string): boolean => {
          let next = waits.get(one);
          for (let step = 0; step < 8 && next !== undefined && next !== one; step += 1) next = waits.get(next);
          return next === one;
        };
        const locks = sessions.map((one) =>
          lock(`/${one}`, one, [...waits].find(([, other]) => other === one)?.[0] ?? ''),
        );
        const found = buildWaitGraph(locks).deadlocks.flat();
        expect(found.sort()).toEqual(sessions.filter(isInCycle));
      }),
    );
  });

  it('handles chains of any length', () => {
    const names = Array.from({ length: 20_000 }, (_, index) => String.fromCodePoint(0x10000 + index));
    const line = lock('/x', names[0] ?? '', names.slice(1).join(''));
    expect(deadlocks(line)).toEqual([]);
    expect(buildWaitGraph([line, lock('/y', names.at(-1) ?? '', names[0] ?? '')]).deadlocks[0]).toHaveLength(
      names.length,
    );
  });
});

describe('the Graphviz output', () => {
  it('has the labels, marks deadlocks in red, and escapes special characters', () => {
    const locks = [lock('/"x"\\\n', 'a', 'b'), lock('/y', 'b', 'ac')];
    const graph = { ...buildWaitGraph(locks), owners: {} };
    expect(renderDot({ graph, contended: listContendedLocks(locks), isComplete: true })).toEqual([
      'digraph locks {',
      '  "a" [label="a", color=red];',
      '  "b" [label="b", color=red];',
      '  "c" [label="c"];',
      String.raw`  "b" -> "a" [label="/\"x\"\\\\u000a", color=red];`,
      '  "a" -> "b" [label="/y", color=red];',
      '  "c" -> "b" [label="/y"];',
      '}',
    ]);
  });
});
