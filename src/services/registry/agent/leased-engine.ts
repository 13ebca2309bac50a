/**
 * Lets a process change containers only while it holds its lease. ZooKeeper rejects the writes of an expired session,
 * but an engine knows nothing about sessions. A process that was suspended does not know that its session has expired,
 * either. So ZooKeeper's leader has to confirm the lease before each change.
 */
import { guardChanges, type Engine } from '../../../engine/index.js';
import { hasReason, isInterruption, messageOf, ZkdError } from '../../../errors.js';
import { currentTimestamp, elapsedMs } from '../../../runtime/timestamp.js';
import { sendProof, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { LeaderLease } from './leader-lease.js';

const MAX_PROOF_ATTEMPTS = 3;

/** The check of the lease for each engine that is bound to one. */
const leaseChecks = new WeakMap<Engine, () => Promise<void>>();

/**
 * Returns an engine whose changes reject with the reason `lease-lost` unless ZooKeeper confirms the lease. After the
 * first such rejection, it makes no change at all. The work then ends as if zkd had been killed, and the next holder of
 * the lease completes it.
 */
export function bindToLease(engine: Engine, session: ZooKeeperSession, { path }: LeaderLease): Engine {
  let loss: ZkdError | undefined;
  const check = async (): Promise<void> => {
    try {
      if (!loss) await confirmLease(session, path);
    } catch (error) {
      loss ??= leaseLostError(path, error);
    }
    if (loss) throw loss;
  };
  const bound = guardChanges(engine, check);
  leaseChecks.set(bound, check);
  return bound;
}

/**
 * Runs `work`. If it fails and `engine` is bound to a lease that is lost, rejects with the reason `lease-lost` instead,
 * which prevents rollbacks. The original error is dropped, because a suspension or the next holder may be its cause.
 */
export async function runUnderLease<T>(engine: Engine, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!isInterruption(error) && !hasReason(error, 'lease-lost')) await leaseChecks.get(engine)?.();
    throw error;
  }
}

async function confirmLease(session: ZooKeeperSession, path: string): Promise<void> {
  for (let attempt = 1; attempt <= MAX_PROOF_ATTEMPTS; attempt += 1) {
    const sentAt = await sendProof(session, path);
    // The process may have been suspended before it read the response.
    if (elapsedMs(sentAt, currentTimestamp()) < session.timeoutMs / 2) return;
  }
  throw new ZkdError('zookeeper-unavailable', 'the servers respond too slowly');
}

function leaseLostError(path: string, error: unknown): ZkdError {
  const code = hasReason(error, 'no-node') ? 'conflict' : 'zookeeper-unavailable';
  return new ZkdError(code, `zkd has stopped changing containers, because ${describeLoss(error)}`, {
    suggestions: ['Unless another command has replaced this change, run the same command again'],
    details: { reason: 'lease-lost', path },
  });
}

function describeLoss(error: unknown): string {
  if (hasReason(error, 'no-node')) return 'its lease was removed';
  if (hasReason(error, 'session-expired')) return 'its lease has expired with its ZooKeeper session';
  return `ZooKeeper has not confirmed its lease: ${messageOf(error)}`;
}
