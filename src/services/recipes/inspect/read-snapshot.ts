/** Reads the znodes of a lock or an election: first the names, then all contents in parallel. */
import { hasReason, ZkdError } from '../../../errors.js';
import { forEachConcurrently } from '../../../runtime/async/work-pool.js';
import { joinPath, type NodeData, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { parseContenderName } from './layouts.js';
import type { SnapshotNode, Snapshot } from './snapshot.js';

/** The maximum number of concurrent reads. A higher number is not faster. */
const READ_CONCURRENCY = 64;

export interface ReadRequest {
  readonly path: string;
  readonly now: () => number;
}

/**
 * Reads a lock's znode and the contenders that still exist. Rejects with `not-found` if the lock's znode is missing.
 */
export async function readSnapshot(session: ZooKeeperSession, { path, now }: ReadRequest): Promise<Snapshot> {
  const reads = [readRoot(session, path), session.children(path)] as const;
  // If the znode is missing, both fail, and the first has the better advice.
  await Promise.allSettled(reads);
  const [node, { children: names }] = await Promise.all(reads);
  const mayBeKazooSemaphore =
    names.some((name) => parseContenderName(name)?.family === 'kazoo-lease') || isNumber(node.data);
  const [children, locks, leases, kazooQueue] = await Promise.all([
    readNodes(session, path, names),
    names.includes('locks') ? readChildren(session, joinPath(path, 'locks')) : undefined,
    names.includes('leases') ? readChildren(session, joinPath(path, 'leases')) : undefined,
    mayBeKazooSemaphore ? readChildren(session, kazooQueuePath(path)) : [],
  ]);
  const semaphore = leases === undefined ? null : { locks: locks ?? [], leases };
  return { path, node, children, semaphore, kazooQueue, nowMs: now() };
}

/** Returns the sibling of a kazoo semaphore in which its clients wait for a lease. */
export const kazooQueuePath = (path: string): string => `${path}-__lock__`;

const isNumber = (data: Buffer | null): boolean => data !== null && /^\d{1,9}$/.test(data.toString());

async function readRoot(session: ZooKeeperSession, path: string): Promise<Snapshot['node']> {
  const node = await readNode(session, path);
  if (node) return { path, ...node };
  throw new ZkdError('not-found', `Znode "${path}" does not exist`, {
    details: { reason: 'no-node', path },
    suggestions: [cmd`zkd lock ls`, cmd`zkd leader ls`],
  });
}

/** Reads all children of the path. Returns an empty list if the path does not exist. */
export async function readChildren(session: ZooKeeperSession, path: string): Promise<SnapshotNode[]> {
  try {
    return await readNodes(session, path, (await session.children(path)).children);
  } catch (error) {
    if (hasReason(error, 'no-node')) return [];
    throw error;
  }
}

/** Reads children in the order of `names`, and leaves out those that no longer exist. */
export async function readNodes(
  session: ZooKeeperSession,
  path: string,
  names: readonly string[],
): Promise<SnapshotNode[]> {
  const nodesByName = new Map<string, SnapshotNode>();
  await forEachConcurrently(names, READ_CONCURRENCY, async (name) => {
    const node = await readNode(session, joinPath(path, name));
    if (node) nodesByName.set(name, { path: joinPath(path, name), name, ...node });
  });
  return names.flatMap((name) => nodesByName.get(name) ?? []);
}

/** Reads a node. Returns null if it no longer exists, and only its stat if access to the data is denied. */
async function readNode(session: ZooKeeperSession, path: string): Promise<Pick<SnapshotNode, 'stat' | 'data'> | null> {
  try {
    const { data, stat }: NodeData = await session.get(path);
    return { data, stat };
  } catch (error) {
    if (hasReason(error, 'no-node')) return null;
    if (!hasReason(error, 'no-auth')) throw error;
    const stat = await session.exists(path);
    return stat && { data: null, stat };
  }
}
