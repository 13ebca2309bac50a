/**
 * Evaluates the transition to a new epoch in a server's logs. Zxids cannot show a gap at such a transition, because
 * their counter starts again. Yet a server that received a snapshot may be missing the end of the old epoch, or may
 * have proposals that were never committed. Pure.
 */
import { counterOf } from '../four-letter-words.js';
import { OP, PacketReader } from '../jute/index.js';
import { CONFIG_NODE } from './data-files.js';
import { DIGEST_BYTES, DIGEST_VERSION, TRANSACTION_HEADER_BYTES, type Transaction } from './transaction-log.js';

/** How certain it is that one transaction directly precedes another in the ensemble's history. */
export const CONFIDENCE = { none: 0, plausible: 1, sameTree: 2, certain: 3 } as const;
export type Confidence = (typeof CONFIDENCE)[keyof typeof CONFIDENCE];

/**
 * The size of a transaction that opens or closes a session: a header, one integer, and the digest. It is longer if it
 * lists ephemeral znodes.
 */
const SESSION_CHANGE_BYTES = TRANSACTION_HEADER_BYTES + 4 + DIGEST_BYTES;

/** The state before an epoch change. If it comes from a snapshot, only its zxid is known. */
type Predecessor = Pick<Transaction, 'zxid'> & Partial<Pick<Transaction, 'bytes'>>;

/**
 * Rates how certain it is that `next`, the first logged transaction of a later epoch, directly follows `last`.
 * `snapshots` are the zxids of the server's snapshots.
 */
export function rateEpochChange(last: Predecessor, next: Transaction, snapshots: readonly bigint[]): Confidence {
  const between = snapshots.filter((zxid) => zxid > last.zxid && zxid < next.zxid);
  if (counterOf(next.zxid) !== 1n || between.some((zxid) => counterOf(zxid) !== 0n)) return CONFIDENCE.none;
  const isSameTree = compareTrees(last, next);
  // Snapshots are purged oldest first. So if an older snapshot still exists, any snapshot that the server received from
  // the leader would still exist, too.
  const receivedNoSnapshot = between.length === 0 && snapshots.some((zxid) => zxid <= last.zxid);
  // The trees also differ if the new leader had diverged, or if a log file was deleted.
  if (receivedNoSnapshot) return isSameTree === false ? CONFIDENCE.plausible : CONFIDENCE.certain;
  if (isSameTree !== undefined) return isSameTree ? CONFIDENCE.sameTree : CONFIDENCE.none;
  return between.length === 0 ? CONFIDENCE.plausible : CONFIDENCE.none;
}

/**
 * Returns whether the new leader started from the tree as it was after `last`. This is known only if `next` does
 * nothing but open or close a session, as the first transaction of most epochs does. Otherwise returns undefined.
 */
function compareTrees(last: Predecessor, next: Transaction): boolean | undefined {
  const isSessionChange = next.type === OP.open || next.type === OP.close;
  if (!last.bytes || !isSessionChange || next.bytes.length !== SESSION_CHANGE_BYTES) return undefined;
  const before = digestOf(last.bytes);
  const after = digestOf(next.bytes);
  return before === undefined || after === undefined ? undefined : before === after;
}

/** Returns the digest of the tree after a transaction. Since ZooKeeper 3.6, each transaction ends with this digest. */
function digestOf(bytes: Buffer): bigint | undefined {
  const start = bytes.length - DIGEST_BYTES;
  const hasDigest = start >= TRANSACTION_HEADER_BYTES && bytes.readInt32BE(start) === DIGEST_VERSION;
  return hasDigest ? bytes.readBigInt64BE(start + 4) : undefined;
}

/** Recognizes the first transaction of the log that a restore or a rescue writes. */
export function isRestoreStart({ zxid, session, type, bytes }: Transaction): boolean {
  if (counterOf(zxid) !== 1n || session !== 0n || type !== OP.set) return false;
  return new PacketReader(bytes.subarray(TRANSACTION_HEADER_BYTES)).string() === CONFIG_NODE;
}
