/**
 * Limits and error checks for writing many nodes in one transaction. Such a transaction costs the servers little more
 * than writing a single node. If a transaction fails, callers write its nodes individually.
 */
import { hasReason, ZkdError } from '../../errors.js';

/** The maximum number of nodes in a transaction. Larger transactions are not faster, and delay other clients. */
export const MAX_BATCH_NODES = 20;
/** The maximum number of data bytes in a transaction. It is well below the servers' default request size limit. */
export const MAX_BATCH_BYTES = 128 * 1024;

/** Whether the error ends the session or the run, so that writing the nodes individually would fail as well. */
export function isSessionOver(error: unknown): boolean {
  return !(error instanceof ZkdError) || hasReason(error, 'session-expired', 'closed', 'auth-failed');
}
