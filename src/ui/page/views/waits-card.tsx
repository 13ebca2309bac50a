/** The card with the wait graph. The graph of a subtree includes its deadlocks with locks elsewhere. */
import type { Contender, LockState } from '../../../services/recipes/index.js';
import { isWithin } from '../../../zookeeper/paths.js';
import { Card } from '../components.js';
import { foundIn, hasEnded, SearchOutcome, useTreeSearch } from './tree-search.js';
import type { SearchState } from './use-search.js';
import { WaitGraph, type Locks } from './wait-graph.js';

const contendersOf = ({ holders, waiters }: LockState): Contender[] => [...holders, ...waiters];

/** Adds the deadlocks of the whole tree that lead out of the subtree. Returns undefined if there are none. */
function addOuterDeadlocks(root: string, subtree: Locks, tree: Locks): Locks | undefined {
  const isInner = ({ path }: LockState): boolean => isWithin(root, path);
  const innerLocks = tree.locks.filter(isInner);
  const outerLocks = tree.locks.filter((lock) => !isInner(lock));
  const contenders = subtree.locks.flatMap(contendersOf);
  const nodes = new Set(contenders.map(({ node }) => node));
  // The search of the whole tree can be older than that of the subtree.
  const departed = innerLocks.flatMap(contendersOf).filter(({ node }) => !nodes.has(node));
  const isAwaited = ({ waiters }: LockState, cycle: readonly string[]): boolean =>
    waiters.some(({ session }) => cycle.includes(session ?? ''));
  const outerDeadlocks = tree.deadlocks
    .filter((cycle) => contenders.some(({ session }) => cycle.includes(session ?? '')))
    .filter((cycle) => !departed.some(({ session }) => cycle.includes(session ?? '')))
    .filter((cycle) => outerLocks.some((lock) => isAwaited(lock, cycle)));
  if (outerDeadlocks.length === 0) return undefined;
  const stuck = outerDeadlocks.flat();
  const innerDeadlocks = subtree.deadlocks.filter((cycle) => !cycle.some((session) => stuck.includes(session)));
  return {
    locks: [...subtree.locks, ...outerLocks.filter((lock) => isAwaited(lock, stuck))],
    deadlocks: [...outerDeadlocks, ...innerDeadlocks],
  };
}

interface WaitsProps {
  readonly path: string;
  /** The search of the selected path. Without a path, it is the same as `tree`. */
  readonly selected: SearchState<'locks'>;
  readonly found: Locks;
  readonly tree: SearchState<'locks'>;
}

export function WaitsCard({ selected, path }: Pick<WaitsProps, 'selected' | 'path'>) {
  const found = foundIn(selected.feed.data);
  if (!found?.locks.some(({ waiters }) => waiters.length > 0)) return null;
  if (path === '/') return <Waits path={path} selected={selected} found={found} tree={selected} />;
  return <SubtreeWaits path={path} selected={selected} found={found} />;
}

/** Searches the whole tree, which is only worth its cost while the subtree has a waiter. */
const SubtreeWaits = (props: Omit<WaitsProps, 'tree'>) => <Waits {...props} tree={useTreeSearch('locks', '/')} />;

function Waits({ path, selected, found, tree }: WaitsProps) {
  const foundInTree = foundIn(tree.feed.data);
  const extended = foundInTree && addOuterDeadlocks(path, found, foundInTree);
  const { feed } = extended ? tree : selected;
  const command = feed.command?.replace('lock ls', 'lock graph') ?? '';
  const warnings = extended ? (feed.warnings ?? []) : [];
  const problem = selected.feed.problem ?? tree.feed.problem;
  // The graph is live only if both searches are.
  const limiting = hasEnded(selected.feed.data) ? selected : tree;
  return (
    <Card title="Who waits for whom" feed={{ ...feed, warnings, command, problem }}>
      {() => (
        <>
          {limiting.feed.data && (
            <SearchOutcome search={limiting.feed.data} onRequest={limiting.request}>
              {() => null}
            </SearchOutcome>
          )}
          {!foundInTree && (
            <p class="summary">Only a search of the whole tree finds a deadlock with a lock outside this path.</p>
          )}
          <WaitGraph {...(extended ?? found)} />
        </>
      )}
    </Card>
  );
}
