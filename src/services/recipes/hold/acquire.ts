/**
 * Queues for a lock or for leadership in the formats of Curator's recipes (see `contender-kind.ts`).
 *
 * Locks are granted in the order of the sequence numbers, and are not re-entrant. A release wakes only one waiter. A
 * contender's node is ephemeral, so it disappears at the latest when its session expires. A lock holder has to stop its
 * work before the session expires: see `keep-lock.ts`. Contenders of different recipes in one path do not exclude each
 * other, so `acquire` checks for other recipes before and after it joins the queue.
 */
import { hasReason } from '../../../errors.js';
import {
  checkPath,
  joinPath,
  LAST_SEQUENCE,
  listChildNames,
  nodeName,
  parentPath,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { checkSequenceNumber } from './check-sequence-number.js';
import {
  blockersOf,
  oldestContenderOf,
  createNamePrefix,
  sequenceOf,
  type ContenderKind,
  type QueueKind,
} from './contender-kind.js';
import { DeclaredPermits } from './declared-permits.js';
import { rejectOtherRecipes } from './other-recipes.js';
import { nodeRemovedError } from './keep-lock.js';
import { QueueClient, type QueueWait } from './queue-client.js';
import { markHandled } from '../../../runtime/ignore-error.js';

/** Above this sequence number, the parent znode's sequence counter may overflow while a contender waits. */
const HIGH_SEQUENCE_NUMBER = LAST_SEQUENCE / 2;

export interface AcquireRequest {
  readonly path: string;
  readonly contender: ContenderKind;
  /** Data of the contender's node. */
  readonly data: Uint8Array;
  /** How long to wait for the lock. Zero means not at all, and null means without a limit. */
  readonly waitMs: number | null;
  readonly signal: AbortSignal;
  /** Called when the contender has to wait, and again whenever its position changes. */
  readonly onWait: (wait: QueueWait) => void;
  /** Called once if a holder or an earlier waiter of a semaphore has declared fewer permits, which then apply. */
  readonly onFewerPermits?: (permits: number) => void;
  /** Called if the contender gives up, and the server does not confirm that it has left the queue. */
  readonly onUnconfirmedLeave?: () => void;
}

/** A granted lock or leadership. */
export interface AcquiredLock {
  readonly path: string;
  /** The contender's node. While it exists, no other contender gets the lock. */
  readonly node: string;
  readonly acquiredMs: number;
  /** Releases the lock to the next contender. */
  release(): Promise<void>;
}

/**
 * Waits for the lock and returns it. Creates missing parents as container nodes, which the servers delete once they
 * are empty. On failure it removes the contender's node, and rejects with
 * - `conflict` if contenders of another recipe use the path, or if the contender's sequence number is ambiguous,
 * - `timeout` after `waitMs`, or `zookeeper-unavailable` if the connection is lost at that time,
 * - `lost` if another client deletes the node of a waiting contender; a latch rejoins the queue at the end instead,
 * - the signal's reason if it aborts, and the session's error if the session ends.
 */
export async function acquire(session: ZooKeeperSession, request: AcquireRequest): Promise<AcquiredLock> {
  const { path, contender, waitMs } = request;
  checkPath(path);
  const startedAt = performance.now();
  const queue = new QueueClient(session, request.signal, waitMs === null ? null : startedAt + waitMs);
  try {
    await rejectOtherRecipes(queue, path, contender);
    const node = await joinQueue(queue, request);
    const acquiredMs = Math.round(performance.now() - startedAt);
    return { path, node, acquiredMs, release: () => queue.leave(node) };
  } catch (error) {
    const hasLeft = await queue.leaveAll();
    if (!hasLeft) request.onUnconfirmedLeave?.();
    throw error;
  }
}

async function joinQueue(queue: QueueClient, request: AcquireRequest): Promise<string> {
  const { contender } = request;
  if (contender.kind === 'semaphore') return joinLeaseQueue(queue, request, contender.permits);
  for (;;) {
    try {
      return await joinMutexQueue(queue, request, contender.kind);
    } catch (error) {
      if (contender.kind !== 'latch' || !hasReason(error, 'removed')) throw error;
    }
  }
}

async function joinMutexQueue(
  queue: QueueClient,
  { path, contender, data, onWait }: AcquireRequest,
  kind: QueueKind,
): Promise<string> {
  const nodeCreation = queue.enter(path, createNamePrefix(kind), data);
  // The listing is sent together with the create request. If neither needs a retry, the listing contains the new node.
  const listing = markHandled(rejectOtherRecipes(queue, path, contender));
  const node = await nodeCreation;
  const listed = await listing;
  const names = listed.includes(nodeName(node)) ? listed : await rejectOtherRecipes(queue, path, contender);
  await checkSequenceNumber(queue, node, { kind, names });
  await awaitGrant(queue, node, { kind, names, onWait });
  return node;
}

interface GrantWaitOptions {
  readonly kind: QueueKind;
  /** Children of the path, listed after the contender's node was created. */
  readonly names: readonly string[];
  readonly onWait: AcquireRequest['onWait'];
}

async function awaitGrant(queue: QueueClient, node: string, { kind, names, onWait }: GrantWaitOptions): Promise<void> {
  const path = parentPath(node) ?? '/';
  // When the last blocker has left, the lock is normally granted without listing the children again, because newer
  // contenders queue behind this one. There are three exceptions:
  // - A writer ahead may also have taken the read lock, and its read node keeps the writer's position in the queue.
  // - A latch has to check that its own node still exists, because it rejoins the queue if the node was deleted.
  // - After the sequence counter overflows, other clients sort a new contender with a negative number first.
  const mustListAgain =
    kind === 'write' || kind === 'latch' || Number(sequenceOf(kind, nodeName(node))) > HIGH_SEQUENCE_NUMBER;
  let children = names;
  for (;;) {
    if (!children.includes(nodeName(node))) throw nodeRemovedError(node);
    const before = blockersOf(kind, nodeName(node), children).map((name) => joinPath(path, name));
    const nearest = before.at(-1);
    if (nearest === undefined) return;
    const wait = { holder: joinPath(path, oldestContenderOf(kind, children) ?? nodeName(nearest)), before };
    onWait(wait);
    const wasDeleted = await queue.awaitChange(nearest, wait);
    if (wasDeleted && before.length === 1 && !mustListAgain) return;
    const listing = await queue.retry(() => queue.session.children(path));
    children = listing.children;
  }
}

/**
 * Waits for a lease of a semaphore, and returns the lease's node. Contenders first queue below the child znode `locks`,
 * and only the first one in that queue waits for a free lease. The queue only makes the order fair. It is not needed to
 * enforce the limit, because a lease is granted only if fewer than `permits` older leases exist. So a contender that
 * times out in the queue still takes a lease if one is free. The lowest number of permits applies that this contender,
 * an older lease or an earlier waiter has declared.
 */
async function joinLeaseQueue(queue: QueueClient, request: AcquireRequest, permits: number): Promise<string> {
  const { path, contender, data, onWait } = request;
  const leases = joinPath(path, 'leases');
  const { node: queueNode, ahead } = await awaitTurn(queue, request, leases);
  const declared = new DeclaredPermits(queue);
  let hasReported = false;
  const node = await queue.enter(leases, createNamePrefix('lease'), data);
  // Check for other recipes again now that the lease exists, because others recognize this contender only by its lease.
  await rejectOtherRecipes(queue, path, contender);
  for (;;) {
    const { children, watch } = await queue.retry(() => queue.session.watchChildren(leases));
    if (!children.includes(nodeName(node))) throw nodeRemovedError(node);
    await checkSequenceNumber(queue, node, { kind: 'lease', names: children });
    const before = blockersOf('lease', nodeName(node), children).map((name) => joinPath(leases, name));
    const limit = Math.min(permits, await declared.lowestOf([...before, ...ahead]));
    if (limit < permits && !hasReported) {
      hasReported = true;
      request.onFewerPermits?.(limit);
    }
    if (before.length < limit) break;
    const wait = { holder: before[0] ?? leases, before, permits: limit };
    onWait(wait);
    await queue.awaitWatch(watch, wait);
  }
  await queue.retry(() => queue.leave(queueNode));
  return node;
}

/**
 * Queues below a semaphore's `locks` znode until the contender is first or times out. Returns the contender's node, and
 * those of the waiters that are still ahead of it.
 */
async function awaitTurn(
  queue: QueueClient,
  { path, data, waitMs, onWait }: AcquireRequest,
  leases: string,
): Promise<{ readonly node: string; readonly ahead: readonly string[] }> {
  const locks = joinPath(path, 'locks');
  const node = await queue.enter(locks, createNamePrefix('mutex'), data);
  const { children: names } = await queue.retry(() => queue.session.children(locks));
  await checkSequenceNumber(queue, node, { kind: 'mutex', names, nextParent: leases });
  const ahead = blockersOf('mutex', nodeName(node), names).map((name) => joinPath(locks, name));
  if (waitMs === 0) return { node, ahead };
  const leaseNames = ahead.length === 0 ? [] : await queue.retry(() => listChildNames(queue.session, leases));
  const oldest = oldestContenderOf('lease', leaseNames);
  const lease = oldest === undefined ? undefined : joinPath(leases, oldest);
  try {
    await awaitGrant(queue, node, { kind: 'mutex', names, onWait: (wait) => onWait({ ...wait, lease }) });
    return { node, ahead: [] };
  } catch (error) {
    if (!hasReason(error, 'held')) throw error;
    return { node, ahead };
  }
}
