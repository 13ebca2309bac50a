/** The card with the wait graph. The graph of a subtree includes its deadlocks with locks elsewhere. */
import type { LockState } from '../../../services/recipes/index.js';
import { Card } from '../components.js';
import { foundIn, SearchOutcome, useTreeSearch, type TreeSearchState } from './tree-search.js';
import { WaitGraph, type Locks } from './wait-graph.js';

/** Adds the deadlocks of the whole tree that lead out of the subtree. Returns undefined if there are none. */
function addOuterDeadlocks(subtree: Locks, tree: Locks): Locks | undefined {
  const paths = new Set(subtree.locks.map(({ path }) => path));
  const outerLocks = tree.locks.filter(({ path }) => !paths.has(path));
  const contenders = subtree.locks.flatMap(({ holders, waiters }) => [...holders, ...waiters]);
  const isAwaited = ({ waiters }: LockState, cycle: readonly string[]): boolean =>
    waiters.some(({ session }) => cycle.includes(session ?? ''));
  const outerDeadlocks = tree.deadlocks
    .filter((cycle) => contenders.some(({ session }) => cycle.includes(session ?? '')))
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
  /** The search of the selected path. Without a path, it is the same as `tree`. */
  readonly selected: TreeSearchState<'locks'>;
  readonly found: Locks;
  readonly tree: TreeSearchState<'locks'>;
}

export function WaitsCard({ selected, path }: Pick<WaitsProps, 'selected'> & { readonly path: string }) {
  const found = foundIn(selected.feed.data);
  if (!found?.locks.some(({ waiters }) => waiters.length > 0)) return null;
  if (path === '/') return <Waits selected={selected} found={found} tree={selected} />;
  return <SubtreeWaits selected={selected} found={found} />;
}

/** Searches the whole tree, which is only worth its cost while the subtree has a waiter. */
const SubtreeWaits = (props: Omit<WaitsProps, 'tree'>) => <Waits {...props} tree={useTreeSearch('locks', '/')} />;

function Waits({ selected, found, tree }: WaitsProps) {
  const foundInTree = foundIn(tree.feed.data);
  const extended = foundInTree && addOuterDeadlocks(found, foundInTree);
  const { feed } = extended ? tree : selected;
  const command = feed.command?.replace('lock ls', 'lock graph') ?? '';
  const warnings = extended ? (feed.warnings ?? []) : [];
  const hasEnded = selected.feed.data?.state === 'found' && selected.feed.data.endedAt !== null;
  // The graph is live only if both searches are.
  const limiting = hasEnded ? selected : tree;
  return (
    <Card title="Who waits for whom" feed={{ ...feed, warnings, command }}>
      {() => (
        <>
          {limiting.feed.data && (
            <SearchOutcome search={limiting.feed.data} onRequest={limiting.request}>
              {() => null}
            </SearchOutcome>
          )}
          {tree.feed.data && !foundInTree && (
            <p class="summary">Only a search of the whole tree finds a deadlock with a lock outside this path.</p>
          )}
          <WaitGraph {...(extended ?? found)} />
        </>
      )}
    </Card>
  );
}
