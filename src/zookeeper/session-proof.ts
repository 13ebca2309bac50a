/** Verifies that a session still owns its ephemeral node, for the holders of locks and leases. */
import { hasReason } from '../errors.js';
import { currentTimestamp, type Timestamp } from '../runtime/timestamp.js';
import { joinPath } from './paths.js';
import type { ZooKeeperSession } from './port.js';

/**
 * Verifies that the session is alive, and returns the time when the request was sent. The request tries to create a
 * child of the session's ephemeral node, which fails with `no-children-for-ephemerals`. That error is the proof: only
 * the leader returns it, after a quorum write, and only while the node exists. Other errors prove nothing, because with
 * `enableEagerACLCheck` even a partitioned server checks access on its own. Rejects with `no-node` if the node no
 * longer exists.
 */
export async function sendProof(session: ZooKeeperSession, node: string): Promise<Timestamp> {
  const sentAt = currentTimestamp();
  try {
    await session.create(joinPath(node, 'proof'), new Uint8Array());
  } catch (error) {
    if (!hasReason(error, 'no-children-for-ephemerals')) throw error;
  }
  return sentAt;
}
