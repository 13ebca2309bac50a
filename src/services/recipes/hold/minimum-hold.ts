/**
 * Keeps a lock held for a minimum time from the start of the work, even if the work ends sooner, zkd is killed or its
 * machine fails. This prevents hosts whose clocks differ slightly from running the same job one after the other.
 *
 * The minimum hold is a persistent znode next to the contenders of a mutex, and contains the duration. The duration
 * counts from the znode's last modification by the servers' clock, so the hosts' clocks do not matter. Only the lock
 * holder writes the znode. Once the duration has passed, the next contender removes the znode. Curator, kazoo and other
 * clients ignore it, because they sort contenders by the number at the end of the name, and this znode sorts last.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ZkdError } from '../../../errors.js';
import { joinPath, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { AcquiredLock } from './acquire.js';
import { describeMinimumHold, type MinimumHold } from '../inspect/contender.js';
import { heartbeatIntervalMs } from './hold-rules.js';
import { nodeRemovedError } from './keep-lock.js';
import { QueueClient } from './queue-client.js';
import { MINIMUM_HOLD_NODE, readMinimumHold } from '../inspect/minimum-hold-node.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface MinimumHoldWait {
  readonly acquired: AcquiredLock;
  /** A `performance.now()` time at which the contender's node already existed. */
  readonly queuedAt: number;
  /** The `performance.now()` time at which the wait times out, or null for no limit. */
  readonly waitUntil: number | null;
  readonly signal: AbortSignal;
  /** Called once, if the contender has to wait. */
  readonly onWait: (hold: MinimumHold) => void;
}

/**
 * Waits until the previous holder's minimum hold has expired, and removes it. The caller must hold the lock. Rejects
 * with `timeout` if that takes too long. Releases the lock whenever it rejects.
 */
export async function awaitMinimumHold(session: ZooKeeperSession, wait: MinimumHoldWait): Promise<void> {
  try {
    await waitForExpiry(session, wait);
  } catch (error) {
    // Release the lock, or this process would wait for itself when it queues again.
    await wait.acquired.release().catch(ignoreError('The end of the session also releases the lock'));
    throw error;
  }
}

async function waitForExpiry(
  session: ZooKeeperSession,
  { acquired, queuedAt, waitUntil, signal, onWait }: MinimumHoldWait,
): Promise<void> {
  const queue = new QueueClient(session, signal, waitUntil);
  const node = joinPath(acquired.path, MINIMUM_HOLD_NODE);
  for (let isFirst = true; ; isFirst = false) {
    const holdNode = await queue.retry(() => unlessMissing(session.get(node)));
    const hold = holdNode && readMinimumHold(node, holdNode);
    if (!holdNode || !hold) return;
    const ownStat = await queue.retry(() => session.exists(acquired.node));
    if (!ownStat) throw nodeRemovedError(acquired.node);
    const now = performance.now();
    // This estimate of the servers' current time is slightly low, so the hold never ends too early.
    const serverNowMs = Date.parse(ownStat.ctime) + now - queuedAt;
    const remainingMs = Date.parse(hold.until) - serverNowMs;
    if (remainingMs <= 0) {
      // No other contender can have deleted the node, because this one holds the lock. So a missing node means that an
      // earlier attempt succeeded and its response was lost.
      await queue.retry(() => unlessMissing(session.delete(node, { version: holdNode.stat.version })));
      return;
    }
    if (waitUntil !== null && now >= waitUntil) throw stillHeldError(acquired.path, hold);
    if (isFirst) onWait(hold);
    // Poll as often as a lock holder sends heartbeats, because this contender is about to use the lock, and because the
    // minimum hold may be removed early.
    const untilTimeoutMs = waitUntil === null ? Infinity : waitUntil - now;
    await sleep(Math.min(remainingMs, heartbeatIntervalMs(session.timeoutMs), untilTimeoutMs), undefined, { signal });
  }
}

function stillHeldError(path: string, hold: MinimumHold): ZkdError {
  const { node, until, declared } = hold;
  const hostNote = declared?.host == null ? '' : `, on ${declared.host}`;
  return new ZkdError('timeout', `"${path}" is held ${describeMinimumHold(hold)}${hostNote}`, {
    details: { reason: 'held', path, holder: node, until },
    suggestions: [cmd`zkd lock inspect ${path}`],
  });
}

/**
 * Starts the minimum hold, for the duration in `data`. Retries while the connection is lost but the session is alive.
 */
export async function startMinimumHold(
  session: ZooKeeperSession,
  path: string,
  data: Uint8Array,
  signal: AbortSignal,
): Promise<void> {
  const node = joinPath(path, MINIMUM_HOLD_NODE);
  await new QueueClient(session, signal, null).retry(async () => {
    const stat = await unlessMissing(session.set(node, data));
    signal.throwIfAborted();
    if (!stat) await session.create(node, data);
  });
}
