/** Groups the transactions of a session into the changes that a user makes with one command. Pure. */
import { isBookkeeping } from '../../../applications/index.js';
import { epochOf, formatAclEntry } from '../../../zookeeper/index.js';
import { OP, toAcl } from '../../../zookeeper/jute/index.js';
import type { LoggedChange, Transaction, TransactionHeader } from '../../../zookeeper/files/index.js';
import { KIB } from '../../../runtime/bytes.js';
import { LONG_PAUSE_MS } from '../deletions/clean-up.js';
import { RETRY_WINDOW_MS } from '../deletions/removal.js';

/** Two transactions with more than this together may be one change that did not fit into one, as in `config apply`. */
const SPLIT_BYTES = 64 * KIB;

/** A transaction without its content. */
export interface Write extends TransactionHeader {
  readonly sizeBytes: number;
  /** The ACL that it sets, as text. A recursive change gives all znodes the same one. */
  readonly acl: string | undefined;
}

export function toWrite({ zxid, timeMs, session, type, bytes }: Transaction, [change]: readonly LoggedChange[]): Write {
  const acl = change?.type === 'acl' && type === OP.setAcl ? toAcl(change.acl).map(formatAclEntry).join() : undefined;
  return { zxid, timeMs, session, type, sizeBytes: bytes.length, acl };
}

/**
 * Returns whether a transaction ties its writes to a session, as an election does that also raises an epoch. An undo
 * would revert only a part of it.
 */
export const createsEphemeral = (changes: readonly LoggedChange[]): boolean =>
  changes.some((change) => change.type === 'created' && change.owner !== null);

/** An application does not change the ACLs of its own znodes, but a recursive change includes them. */
export const hasBookkeeping = (changes: readonly LoggedChange[]): boolean =>
  changes.some(({ type, path }) => type !== 'acl' && isBookkeeping(path));

/** Returns whether a change may still continue at the time of a transaction. */
export function isInTime(previous: Write, { zxid, timeMs }: TransactionHeader): boolean {
  const hasElection = epochOf(previous.zxid) !== epochOf(zxid);
  return timeMs - previous.timeMs <= (hasElection ? RETRY_WINDOW_MS : LONG_PAUSE_MS);
}

/** Returns whether `next` continues the change of `previous`, which is its session's last write to the tree. */
export function continuesChange(previous: Write, next: Write): boolean {
  if (previous.type !== next.type || !isInTime(previous, next)) return false;
  if (next.type === OP.setAcl) return previous.acl === next.acl;
  return next.type === OP.multi && previous.sizeBytes + next.sizeBytes > SPLIT_BYTES;
}
