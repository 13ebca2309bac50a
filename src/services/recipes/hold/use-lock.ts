/** Takes a lock for some work, and queues again if an outage takes the lock away before that work has started. */
import { hasReason } from '../../../errors.js';
import type { LossReason } from '../../../reasons.js';
import { joinPath, sendProof, unlessMissing } from '../../../zookeeper/index.js';
import { MINIMUM_HOLD_NODE } from '../inspect/minimum-hold-node.js';
import type { HolderContext, LockGrant } from './holder-context.js';
import { LOSS_CAUSES } from './lost-error.js';
import { QueueClient } from './queue-client.js';
import { toLoss, type RunOutcome } from './run-holding.js';
import { takeLock, type LockRequest } from './take-lock.js';

interface LockUse {
  readonly loss: RunOutcome['loss'];
  /** Whether anything has started under the lock. */
  readonly hasStarted: boolean;
  readonly forwardedSignal?: RunOutcome['forwardedSignal'];
}

/**
 * Waits for the lock, and calls `use`. While the wait lasts, both are repeated if the session was unconfirmed or had
 * expired before anything started. `use` must create new work each time, because the watchdog of an earlier grant may
 * still be stopping its own. When `use` returns a loss, it must have stopped all work that it can stop.
 */
export async function useLock<Outcome extends LockUse>(
  holder: HolderContext,
  request: LockRequest,
  use: (grant: LockGrant) => Promise<Outcome>,
): Promise<{ readonly grant: LockGrant; readonly outcome: Outcome }> {
  const waitUntil = request.waitMs === null ? null : performance.now() + request.waitMs;
  for (;;) {
    const grant = await takeLock(holder, request, waitUntil);
    const outcome = await use(grant);
    const { loss, hasStarted, forwardedSignal } = outcome;
    // The user may have work of their own to stop, so nothing may delay the exit or --on-lost.
    if (hasStarted && loss !== null) await grant.session.close({ isUrgent: true });
    const isOutage = loss === 'unproven' || loss === 'expired';
    const isWaitOver = waitUntil !== null && performance.now() >= waitUntil;
    if (hasStarted || !isOutage || isWaitOver || forwardedSignal) return { grant, outcome };
    const signal = holder.interruption();
    signal.throwIfAborted();
    holder.closeWatchdogs();
    holder.warn(`"${request.path}" was lost before it was used, because ${LOSS_CAUSES[loss]}: rejoining the queue`);
    const finalLoss = await returnGrant(grant, new QueueClient(grant.session, signal, waitUntil));
    if (finalLoss !== null) return { grant, outcome: { ...outcome, loss: finalLoss } };
    await holder.sessions.close();
  }
}

/** Removes the znodes of an unused grant. Returns null if the contender may queue again, and otherwise the reason. */
async function returnGrant({ session, acquired }: LockGrant, queue: QueueClient): Promise<LossReason | null> {
  const { path, node } = acquired;
  const minimumHold = joinPath(path, MINIMUM_HOLD_NODE);
  // While the contender's node exists, a minimum hold can only be its own.
  const removeOwnHold = (): Promise<void> =>
    session.transact([
      { kind: 'check', path: node },
      { kind: 'delete', path: minimumHold },
    ]);
  session.cancelWrites();
  try {
    // The proof shows whether the lock was broken meanwhile. A delete that had to be repeated cannot show that.
    await queue.retry(() => sendProof(session, node));
    if (await queue.retry(() => session.exists(minimumHold))) await queue.retry(() => unlessMissing(removeOwnHold()));
    await queue.retry(() => acquired.release());
    return null;
  } catch (error) {
    if (hasReason(error, 'no-node')) return 'removed';
    const loss = toLoss(error);
    return loss === 'expired' ? null : loss;
  }
}
