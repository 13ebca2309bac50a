/** The feeds for locks, elections and sessions. */
import { hasReason } from '../../errors.js';
import { checkChroot } from '../../servers/connection/index.js';
import { loadInspection, type Contender } from '../../services/recipes/index.js';
import { systemClock } from '../../runtime/async/retry-until.js';
import { reportSessions, type LookupContext } from '../../servers/sessions/index.js';
import { poll, type FeedContext } from './feed.js';
import { countTree, followSearch, isSearchRunning, rootOf } from './large-tree.js';
import { cmd } from '../../runtime/text/suggestion.js';

/** The overview searches for deadlocks by itself only in a tree of at most this many znodes. */
const MAX_SEARCHED_NODES = 5000;
const MIN_SEARCH_INTERVAL_MS = 15_000;
/** Limits the searches of the overview to 100 znodes per second on average. */
const SEARCH_INTERVAL_PER_NODE_MS = 10;
const DEADLOCK_CHECK_INTERVAL_MS = 1000;

/** Returns null if the root of a search is missing. That is no error, because ZooKeeper removes a free lock's znode. */
async function unlessMissing<State>(searching: Promise<State[]>, lookup: LookupContext): Promise<State[] | null> {
  try {
    return await searching;
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
    await checkChroot(lookup);
    return null;
  }
}

async function readLocks(root: string, { openLookup }: FeedContext, onVisit?: () => void) {
  const { reportLocks, findDeadlocks } = await loadInspection();
  const lookup = await openLookup();
  const found = await unlessMissing(reportLocks(lookup, root, onVisit), lookup);
  const locks = found ?? [];
  return { locks, deadlocks: findDeadlocks(locks), isMissing: found === null };
}

/** Waits until one of the contenders has left its lock, at most until `dueAtMs`. Returns whether one has left. */
async function waitForDeparture(
  contenders: readonly Contender[],
  dueAtMs: number,
  { openLookup, signal }: FeedContext,
): Promise<boolean> {
  while (contenders.length > 0 && performance.now() < dueAtMs) {
    await systemClock.sleep(DEADLOCK_CHECK_INTERVAL_MS, signal);
    const { session } = await openLookup();
    for (const { node } of contenders) if (!(await session.exists(node))) return true;
  }
  return false;
}

/**
 * The deadlocks for the overview. It sets no watch, because a watch on the whole tree gets an event for each write. A
 * large tree is searched only if the argument is the number of a request, and then only once. After a search, the feed
 * checks only the znodes of the deadlocked clients.
 */
export const deadlocksFeed = {
  command: () => cmd`zkd lock graph /`,
  async *follow(argument: string, context: FeedContext) {
    const { monitor, signal } = context;
    await monitor.status.read(signal);
    for (;;) {
      const nodeCount = await countTree(context);
      const isLarge = nodeCount === null || nodeCount > MAX_SEARCHED_NODES;
      if (isLarge && argument === '') {
        yield { nodeCount, search: null };
        return;
      }
      const { locks, deadlocks } = await readLocks('/', context);
      const stuck = new Set<string | null>(deadlocks.flat());
      const isStuck = ({ session }: Contender): boolean => stuck.has(session);
      const involved = locks.filter(({ waiters }) => waiters.some(isStuck));
      const time = new Date().toISOString();
      const search = { time, isLive: !isLarge, lockCount: locks.length, locks: involved, deadlocks };
      yield { nodeCount, search: { ...search, hasChanged: false } };
      const pauseMs = isLarge ? Infinity : Math.max(MIN_SEARCH_INTERVAL_MS, SEARCH_INTERVAL_PER_NODE_MS * nodeCount);
      const dueAtMs = performance.now() + pauseMs;
      const contenders = involved.flatMap(({ holders, waiters }) => [...holders, ...waiters]).filter(isStuck);
      const hasChanged = await waitForDeparture(contenders, dueAtMs, context);
      if (hasChanged) yield { nodeCount, search: { ...search, hasChanged } };
      if (isLarge) return;
      // Other deadlocks may remain, so the search after a change does not wait.
      if (!hasChanged) await systemClock.sleep(Math.max(0, dueAtMs - performance.now()), signal);
    }
  },
};

export const locksFeed = {
  command: (argument: string) => cmd`zkd lock ls ${rootOf(argument)}`,
  isProgress: isSearchRunning,
  follow: (argument: string, context: FeedContext) =>
    followSearch(argument, (root, onVisit) => readLocks(root, context, onVisit), context),
};

export const leadersFeed = {
  command: (argument: string) => cmd`zkd leader ls ${rootOf(argument)}`,
  isProgress: isSearchRunning,
  follow(argument: string, context: FeedContext) {
    const read = async (root: string, onVisit: () => void) => {
      const { reportElections } = await loadInspection();
      const lookup = await context.openLookup();
      return (await unlessMissing(reportElections(lookup, root, onVisit), lookup)) ?? [];
    };
    return followSearch(argument, read, context);
  },
};

export const sessionsFeed = {
  command: () => cmd`zkd session ls`,
  follow(_: string, { openLookup, signal, listOwnSessions, onSlowRead }: FeedContext) {
    const read = async () => {
      const { sessions: allSessions, view } = await reportSessions(await openLookup());
      const ownIds = await listOwnSessions();
      const ephemeralPathsOf = (id: string) => view.ephemerals && (view.ephemerals.get(id) ?? []);
      return allSessions
        .filter(({ id }) => !ownIds.includes(id))
        .map((session) => ({ ...session, paths: ephemeralPathsOf(session.id) }));
    };
    return poll(read, { signal, onSlowRead, intervalMs: 1000 });
  },
};
