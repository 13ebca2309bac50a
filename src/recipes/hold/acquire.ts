/**
 * Queues for a lock or for leadership with the formats of Curator's recipes (see `contender-kind.ts`).
 *
 * Guarantees: the order is fair, by sequence number. A release wakes one waiter, not all. Locks are not re-entrant. A
 * contender's node is ephemeral: it disappears with its session, at the latest when that expires. A lock holder has to
 * stop before that: see `holding.ts`. The servers do not order contenders of different recipes in one path, so
 * `acquire` checks for other recipes before and after queueing.
 */
import { performance } from 'node:perf_hooks';
import { hasReason, ZkdError } from '../../errors.js';
import { checkPath, joinPath, nodeName, parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  blockersOf,
  firstOf,
  isOutOfOrder,
  leasesOf,
  LEASE_MARKER,
  prefixFor,
  protectedPrefix,
  type ContenderKind,
  type QueueKind,
} from './contender-kind.js';
import { refuseOthers } from './other-recipes.js';
import { removed } from './holding.js';
import { Queueing, type Wait } from './queueing.js';

export interface AcquireRequest {
  readonly path: string;
  readonly contender: ContenderKind;
  /** Data of the contender's node. */
  readonly data: Uint8Array;
  /** How long to wait for the lock; 0: do not wait; null: no limit. */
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
 * Resolves with the lock. Creates missing parent nodes as container nodes, which the servers delete once they are
 * empty. Rejects, and removes the contender's node, with
 * - `conflict` if contenders of another recipe use the path, or if the path has no sequence numbers left,
 * - `timeout` after `waitMs`, or `zookeeper-unavailable` if the connection is lost at that time,
 * - `lost` if another client deletes the node of a waiting contender; a latch queues again at the end instead,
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
  const listing = refuseOthers(queueing, path, contender);
  listing.catch(() => undefined);
  const node = await entering;
  const listed = await listing;
  const names = listed.includes(nodeName(node)) ? listed : await refuseOthers(queueing, path, contender);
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
  if (isOutOfOrder(kind, nodeName(node))) throw noNumberLeft(path);
  for (let children = names; ; { children } = await queueing.insist(() => queueing.session.children(path))) {
    if (!children.includes(nodeName(node))) throw removed(node);
    const before = blockersOf(kind, nodeName(node), children).map((name) => joinPath(path, name));
    const nearest = before.at(-1);
    if (nearest === undefined) return;
    const wait = { holder: joinPath(path, firstOf(kind, children) ?? nodeName(nearest)), before };
    onWait(wait);
    const hasGone = await queueing.awaitChange(nearest, wait);
    // The last contender ahead has gone, and newer ones queue behind this one. There are two exceptions. A writer that
    // also reads keeps its position as a reader. A latch has to check that its own node still exists, because it can
    // queue again.
    if (hasGone && before.length === 1 && kind !== 'write' && kind !== 'latch') return;
  }
}

function noNumberLeft(path: string): ZkdError {
  return new ZkdError(
    'conflict',
    `"${path}" has no sequence numbers left: a new contender could hold it together with an earlier one`,
    {
      details: { reason: 'out-of-numbers', path },
      // `znode rm` refuses while the path has contenders. A recreated znode starts again with the first number.
      suggestions: [cmd`zkd znode rm ${path}`],
    },
  );
}

/** Contenders take leases one at a time: the first in the queue waits until a lease is free. */
async function joinLeaseQueue(
  queueing: Queueing,
  { path, contender, data, onWait }: AcquireRequest,
  permits: number,
): Promise<string> {
  const [locks, leases] = [joinPath(path, 'locks'), joinPath(path, 'leases')];
  const queued = await queueing.enter(locks, prefixFor('mutex'), data);
  const { children: names } = await queueing.insist(() => queueing.session.children(locks));
  await awaitGrant(queueing, queued, { kind: 'mutex', names, onWait });
  const node = await queueing.enter(leases, protectedPrefix(LEASE_MARKER), data);
  // Checked only now, because other contenders recognize this one by its lease.
  await refuseOthers(queueing, path, contender);
  for (;;) {
    const { children, watch } = await queueing.insist(() => queueing.session.watchChildren(leases));
    if (!children.includes(nodeName(node))) throw removed(node);
    const taken = leasesOf(children);
    if (taken.length <= permits) break;
    const before = taken.filter((name) => name !== nodeName(node)).map((name) => joinPath(leases, name));
    const wait = { holder: before[0] ?? leases, before };
    onWait(wait);
    await queueing.awaitSignal(watch, wait);
  }
  await queueing.insist(() => queueing.leave(queued));
  return node;
}
