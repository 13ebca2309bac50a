/** Walks a tree of znodes in a fixed order: parents before children, children sorted. */
import { findWalkObserver, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { WalkedNode } from './node-reader.js';
import { ReadAhead, type WalkOptions } from './read-ahead.js';

export type { WalkedNode, WalkOptions };

const LARGE_WALK_NODES = 1000;

/**
 * Yields every node of a tree, the root first. Omits nodes that disappear meanwhile. A node that may not be read has
 * `isDenied` set, and its subtree is skipped. Rejects if the root does not exist or may not be read, if the signal
 * aborts, or if a request fails for another reason. Requests in flight are not cancelled when the reader stops.
 */
export async function* walk(
  session: ZooKeeperSession,
  root: string,
  options: WalkOptions = {},
): AsyncGenerator<WalkedNode, void, undefined> {
  const reader = new ReadAhead(session, root, options);
  const progress = { root, isLimited: options.depth !== undefined || options.width !== undefined, nodes: 0 };
  const listener = findWalkObserver(session)?.(progress);
  try {
    for (let node = await reader.next(); node; node = await reader.next()) {
      progress.nodes += 1;
      if (progress.nodes === LARGE_WALK_NODES) listener?.onLarge();
      yield node;
    }
  } finally {
    reader.stop();
    listener?.onEnd();
  }
}
