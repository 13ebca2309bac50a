/** Searches of the tree for feeds. A large tree is searched only if the user asks, and then only once. */
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { countServerZnodes } from '../../servers/connection/index.js';
import { checkPath, isLargeTree, isScanSlow } from '../../zookeeper/index.js';
import { pollOnTreeChange, type FeedContext } from './feed.js';

const PROGRESS_INTERVAL_MS = 500;

export type TreeSearch<Found> =
  | { readonly state: 'skipped'; readonly nodeCount: number | null }
  | { readonly state: 'running'; readonly nodes: number }
  /** `endedAt` is set if the result will not be updated. */
  | { readonly state: 'found'; readonly found: Found; readonly endedAt: string | null };

export const isSearchRunning = ({ state }: TreeSearch<unknown>): boolean => state === 'running';

/** Reads the tree below `root`, and calls `onVisit` for each znode. */
type Read<Found> = (root: string, onVisit: () => void) => Promise<Found>;

/** Counts the znodes that a search of the whole tree would read. Returns null if that is unknown, or takes long. */
export async function countTree({ openLookup, signal }: FeedContext): Promise<number | null> {
  const connected = await openLookup();
  const serverZnodes = await countServerZnodes(connected, signal);
  if (connected.session.chroot === null) return serverZnodes;
  return serverZnodes === null || isScanSlow(serverZnodes) ? null : connected.session.countBelow('/');
}

/** Yields the result of `describeProgress` regularly until `work` ends, and returns the result of `work`. */
export async function* reportWhile<Result, Update>(
  work: Promise<Result>,
  describeProgress: () => Update,
): AsyncGenerator<Update, Result, undefined> {
  const ending = work.then((result) => ({ result }));
  for (;;) {
    const ended = await waitAtMost(PROGRESS_INTERVAL_MS, ending);
    if (ended) return ended.result;
    yield describeProgress();
  }
}

/** The argument of a feed is a path. If the user has asked for a search, a number and a space precede it. */
export const rootOf = (argument: string): string => argument.replace(/^\d+ /, '');

class TreeTooLarge extends Error {}

/** Follows the result of a search for as long as it reads only a small tree. */
export async function* followSearch<Found>(
  argument: string,
  read: Read<Found>,
  context: FeedContext,
): AsyncGenerator<TreeSearch<Found>, void, undefined> {
  const root = checkPath(rootOf(argument));
  // A path is a request, too, because the user has chosen it.
  const isRequested = argument !== '/';
  let nodes = 0;
  const onVisit = (): void => {
    nodes += 1;
    if (!isRequested && isLargeTree(nodes)) throw new TreeTooLarge();
  };
  const search = async (): Promise<TreeSearch<Found>> => {
    nodes = 0;
    try {
      const found = await read(root, onVisit);
      return { state: 'found', found, endedAt: isLargeTree(nodes) ? new Date().toISOString() : null };
    } catch (error) {
      if (error instanceof TreeTooLarge) return { state: 'skipped', nodeCount: null };
      throw error;
    }
  };
  const nodeCount = await countTree(context);
  if (!isRequested && nodeCount !== null && isLargeTree(nodeCount)) {
    yield { state: 'skipped', nodeCount };
    return;
  }
  // The first search of a tree that may be large runs without a watch, which would get an event for each write.
  if (nodeCount === null || isLargeTree(nodeCount)) {
    const result = yield* reportWhile(search(), () => ({ state: 'running', nodes }) as const);
    yield result;
    if (isLargeTree(nodes)) return;
  }
  for await (const result of pollOnTreeChange(root, search, context)) {
    yield result;
    if (isLargeTree(nodes)) return;
  }
}
