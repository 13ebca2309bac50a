/** Determines how many steps fit into one transaction on the servers of a session. */
import { ZkdError } from '../../../errors.js';
import {
  MAX_TRANSACTION_BYTES,
  stepSize,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';

/** The space that each transaction reserves for the root's state. */
const MAX_STATE_BYTES = 12 * 1024;
/**
 * Transactions up to this size are sent without probing the servers' size limit. If that limit is even lower, the
 * session reports an error.
 */
const MIN_CAPACITY_BYTES = 4 * 1024;
/** Servers keep their last 500 transactions in memory, so a small change should not contain many checks. */
const MAX_CHECKS_BYTES = 64 * 1024;

/**
 * Returns how many bytes of steps fit into a transaction besides the root's state. The result is the total size of
 * `steps`, reduced as needed to stay within both the default limit and the actual limit of the servers.
 */
export async function findCapacity(session: ZooKeeperSession, steps: readonly TransactionStep[]): Promise<number> {
  const totalBytes = steps.reduce((sum, step) => sum + stepSize(step, session.chroot ?? ''), 0);
  let capacity = Math.min(totalBytes, MAX_TRANSACTION_BYTES - MAX_STATE_BYTES);
  while (capacity > MIN_CAPACITY_BYTES && !(await session.acceptsRequestSize(capacity + MAX_STATE_BYTES)))
    capacity = Math.floor(capacity / 2);
  return capacity;
}

/** Returns how many of the steps fit, counted from the first. */
export function countFitting(steps: readonly TransactionStep[], chroot: string | null, capacity: number): number {
  let remaining = capacity;
  for (const [index, step] of steps.entries()) {
    remaining -= stepSize(step, chroot ?? '');
    if (remaining < 0) return index;
  }
  return steps.length;
}

/**
 * Returns the steps and as many of the checks as fit, which is about a thousand. If another program changes a key
 * without a check just before the commit, zkd does not notice.
 */
export async function withChecks(
  session: ZooKeeperSession,
  steps: readonly TransactionStep[],
  checks: readonly TransactionStep[],
): Promise<TransactionStep[]> {
  const checkCount = countFitting(checks, session.chroot, MAX_CHECKS_BYTES);
  const all = [...steps, ...checks.slice(0, checkCount)];
  const capacity = await findCapacity(session, all);
  const fittingCount = countFitting(all, session.chroot, capacity);
  return all.slice(0, Math.max(steps.length, fittingCount));
}

export const tooLargeError = (
  message: string,
  subject: { readonly key: string } | { readonly path: string },
): ZkdError =>
  new ZkdError('usage', message, {
    details: { reason: 'too-large', ...subject },
    suggestions: ['Make smaller changes, or raise jute.maxbuffer on all servers and clients'],
  });
