/**
 * Queues for a lock or for leadership in the formats of Curator's recipes (see `contender-kind.ts`).
 *
 * Locks are granted in the order of the sequence numbers, and are not re-entrant. A release wakes only one waiter. A
 * contender's node is ephemeral, so it disappears at the latest when its session expires. A lock holder has to stop
 * before that: see `holding.ts`. Contenders of different recipes in one path do not exclude each other, so `acquire`
 * checks for other recipes before and after it joins the queue.
 */
import { performance } from 'node:perf_hooks';
import { hasReason } from '../../errors.js';
import {
  checkPath,
  joinPath,
  LAST_SEQUENCE,
  nodeName,
  parentPath,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { checkNumber } from './check-number.js';
import { blockersOf, firstOf, prefixFor, sequenceOf, type ContenderKind, type QueueKind } from './contender-kind.js';
import { refuseOthers } from './other-recipes.js';
import { removed } from './holding.js';
import { Queueing, type Wait } from './queueing.js';
import { markHandled } from '../../runtime/ignore-error.js';

/** Above this sequence number, the counter may overflow while a contender waits. */
const HIGH_SEQUENCE = LAST_SEQUENCE / 2;

export interface AcquireRequest {
  readonly path: string;
  readonly contender: ContenderKind;
  /** Data of the contender's node. */
  readonly data: Uint8Array;
  /** How long to wait for the lock. Zero means not at all, and null means without a limit. */
  readonly waitMs: number | null;
  readonly signal: AbortSignal;
  /** Called when the contender has to wait, and again whenever its position changes. */
  readonly onWait: (wait: Wait) => void;
}

/** A granted lock or leadership. */
export interface Acquired {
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
export async function acquire(session: ZooKeeperSession, request: AcquireRequest): Promise<Acquired> {
  const { path, contender, waitMs } = request;
  checkPath(path);
  const startedAt = performance.now();
  const queueing = new Queueing(session, request.signal, waitMs === null ? null : startedAt + waitMs);
  try {
    await refuseOthers(queueing, path, contender);
    const node = await joinQueue(queueing, request);
    const acquiredMs = Math.round(performance.now() - startedAt);
    return { path, node, acquiredMs, release: () => queueing.leave(node) };
  } catch (error) {
    await queueing.leaveAll();
    throw error;
  }
}

async function joinQueue(queueing: Queueing, request: AcquireRequest): Promise<string> {
  const { contender } = request;
  if (contender.kind === 'semaphore') return joinLeaseQueue(queueing, request, contender.permits);
  for (;;) {
    try {
      return await joinMutexQueue(queueing, request, contender.kind);
    } catch (error) {
      if (contender.kind !== 'latch' || !hasReason(error, 'removed')) throw error;
    }
  }
}

async function joinMutexQueue(
  queueing: Queueing,
  { path, contender, data, onWait }: AcquireRequest,
  kind: QueueKind,
): Promise<string> {
  const entering = queueing.enter(path, prefixFor(kind), data);
  // The listing is sent together with the create. If both succeed at the first try, it already contains the new node.
  const listing = markHandled(refuseOthers(queueing, path, contender));
  const node = await entering;
  const listed = await listing;
  const names = listed.includes(nodeName(node)) ? listed : await refuseOthers(queueing, path, contender);
  await checkNumber(queueing, node, { kind, names });
  await awaitGrant(queueing, node, { kind, names, onWait });
  return node;
}

interface AwaitGrant {
  readonly kind: QueueKind;
  /** Children of the path, listed after the contender's node was created. */
  readonly names: readonly string[];
  readonly onWait: AcquireRequest['onWait'];
}

async function awaitGrant(queueing: Queueing, node: string, { kind, names, onWait }: AwaitGrant): Promise<void> {
  const path = parentPath(node) ?? '/';
  // When the last blocker has left, the lock is normally granted without another listing, because newer contenders
  // queue behind this one. There are three exceptions. A writer that also reads keeps its position as a reader. A latch
  // has to check that its own node still exists, because it can rejoin the queue. After an overflow, other clients put
  // a contender with a negative number first.
  const mustListAgain =
    kind === 'write' || kind === 'latch' || Number(sequenceOf(kind, nodeName(node))) > HIGH_SEQUENCE;
  let children = names;
  for (;;) {
    if (!children.includes(nodeName(node))) throw removed(node);
    const before = blockersOf(kind, nodeName(node), children).map((name) => joinPath(path, name));
    const nearest = before.at(-1);
    if (nearest === undefined) return;
    const wait = { holder: joinPath(path, firstOf(kind, children) ?? nodeName(nearest)), before };
    onWait(wait);
    const hasGone = await queueing.awaitChange(nearest, wait);
    if (hasGone && before.length === 1 && !mustListAgain) return;
    const listing = await queueing.insist(() => queueing.session.children(path));
    children = listing.children;
  }
}

/**
 * Waits for a lease of a semaphore, and returns its node. Contenders take leases one at a time: the first in the queue
 * `locks` waits until a lease is free. That queue only makes the order fair. The limit is enforced without it, because
 * a lease is granted only if fewer than `permits` older ones exist. So a contender that times out in the queue still
 * takes a lease if one is free.
 */
async function joinLeaseQueue(queueing: Queueing, request: AcquireRequest, permits: number): Promise<string> {
  const { path, contender, data, onWait } = request;
  const leases = joinPath(path, 'leases');
  const queued = await awaitTurn(queueing, request, leases);
  const node = await queueing.enter(leases, prefixFor('lease'), data);
  // The second check has to follow the lease, because other contenders recognize this one only by its lease.
  await refuseOthers(queueing, path, contender);
  for (;;) {
    const { children, watch } = await queueing.insist(() => queueing.session.watchChildren(leases));
    if (!children.includes(nodeName(node))) throw removed(node);
    await checkNumber(queueing, node, { kind: 'lease', names: children });
    const before = blockersOf('lease', nodeName(node), children).map((name) => joinPath(leases, name));
    if (before.length < permits) break;
    const wait = { holder: before[0] ?? leases, before };
    onWait(wait);
    await queueing.awaitSignal(watch, wait);
  }
  await queueing.insist(() => queueing.leave(queued));
  return node;
}

/** Waits in the queue `locks` of a semaphore until the contender is first or times out. Returns its node there. */
async function awaitTurn(
  queueing: Queueing,
  { path, data, waitMs, onWait }: AcquireRequest,
  leases: string,
): Promise<string> {
  const locks = joinPath(path, 'locks');
  const node = await queueing.enter(locks, prefixFor('mutex'), data);
  const { children: names } = await queueing.insist(() => queueing.session.children(locks));
  await checkNumber(queueing, node, { kind: 'mutex', names, nextParent: leases });
  if (waitMs === 0) return node;
  try {
    await awaitGrant(queueing, node, { kind: 'mutex', names, onWait });
  } catch (error) {
    if (!hasReason(error, 'held')) throw error;
  }
  return node;
}
