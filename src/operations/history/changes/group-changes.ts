/** Groups the transactions of a session into the changes that a user makes with one command. Pure. */
import { epochOf } from '../../../zookeeper/index.js';
import { OP } from '../../../zookeeper/jute/index.js';
import type { Transaction, TransactionHeader } from '../../../zookeeper/files/index.js';
import { KIB } from '../../../runtime/bytes.js';
import { LONG_PAUSE_MS } from '../deletions/clean-up.js';
import { RETRY_WINDOW_MS } from '../deletions/removal.js';

/** Two transactions with more than this together may be one change that did not fit into one, as in `config apply`. */
const SPLIT_BYTES = 64 * KIB;

/** A transaction without its content. */
export interface Write extends TransactionHeader {
  readonly sizeBytes: number;
}

export const toWrite = ({ zxid, timeMs, session, type, bytes }: Transaction): Write => ({
  zxid,
  timeMs,
  session,
  type,
  sizeBytes: bytes.length,
});

/** Returns whether `next` continues the change of `previous`, which is its session's last write to the tree. */
export function continuesChange(previous: Write, next: Write): boolean {
  const hasElection = epochOf(previous.zxid) !== epochOf(next.zxid);
  if (next.timeMs - previous.timeMs > (hasElection ? RETRY_WINDOW_MS : LONG_PAUSE_MS)) return false;
  if (previous.type !== next.type) return false;
  return next.type === OP.setAcl || (next.type === OP.multi && previous.sizeBytes + next.sizeBytes > SPLIT_BYTES);
}
