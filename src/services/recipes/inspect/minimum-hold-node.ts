/** The znode that keeps a lock held for a minimum time (`--at-least`), even after the lock holder has exited. */
import { newerDeclarationError, readMinimumHoldMs, readDeclaration } from '../../../servers/sessions/index.js';
import { joinPath, unlessMissing, type NodeData, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { MinimumHold } from './contender.js';

/** The name of the znode. It ends with the highest sequence number, so no client mistakes it for the lock holder. */
export const MINIMUM_HOLD_NODE = 'zkd-hold-2147483647';

/** Parses the znode, or returns undefined if it has no duration. Throws `refused` if a newer zkd wrote it. */
export function readMinimumHold(
  node: string,
  { data, stat }: Pick<NodeData, 'data' | 'stat'>,
): MinimumHold | undefined {
  const newerFormat = newerDeclarationError(node, data);
  if (newerFormat) throw newerFormat;
  const atLeastMs = readMinimumHoldMs(data);
  if (atLeastMs === null) return undefined;
  const until = new Date(Date.parse(stat.mtime) + atLeastMs).toISOString();
  return { node, since: stat.mtime, until, declared: readDeclaration(data) };
}

type Znode = Pick<NodeData, 'data' | 'stat'>;

/**
 * Whether the first contender in the queue only waits for the minimum hold to end. That is true of every zkd process
 * except the one that has started the hold. Other clients ignore the hold.
 */
export function waitsForMinimumHold(contender: Znode, hold: Znode): boolean {
  const declared = readDeclaration(contender.data);
  if (!declared) return false;
  const starter = readDeclaration(hold.data);
  const isSameProcess = (['host', 'pid', 'container'] as const).every((key) => declared[key] === starter?.[key]);
  // A later process can have the same id, especially in a container.
  return !isSameProcess || BigInt(contender.stat.czxid) > BigInt(hold.stat.mzxid);
}

/** Removes the minimum hold. Only the lock holder may call this. */
export async function endMinimumHold(session: ZooKeeperSession, path: string): Promise<void> {
  await unlessMissing(session.delete(joinPath(path, MINIMUM_HOLD_NODE)));
}
