/** Asks a lock holder to release the lock. */
import { ZkdError } from '../../../errors.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import { parentPath, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { QueuedNode } from './contender.js';
import { REVOKE_REQUEST } from './contender.js';

/**
 * Writes a revoke request to the holder's node, and waits until the node is deleted. Rejects with `timeout` after
 * `waitMs`. It is safe to repeat.
 */
export async function requestResignation(
  session: ZooKeeperSession,
  { node }: QueuedNode,
  { waitMs, signal }: { readonly waitMs: number; readonly signal: AbortSignal },
): Promise<void> {
  const stat = await unlessMissing(session.set(node, Buffer.from(REVOKE_REQUEST)));
  if (!stat) return;
  const isGone = await waitAtMost(waitMs, unlessAborted(waitForDeletion(session, node), signal));
  if (isGone) return;
  throw new ZkdError('timeout', 'The leader was asked to resign, but did not resign in time', {
    details: { node },
    suggestions: [cmd`zkd leader inspect ${parentPath(node) ?? '/'}`],
  });
}

async function waitForDeletion(session: ZooKeeperSession, node: string): Promise<true> {
  for (;;) {
    const { node: found, watch } = await session.watchNode(node);
    if (found === null) return true;
    while ((await watch.next()) !== 'fired');
  }
}
