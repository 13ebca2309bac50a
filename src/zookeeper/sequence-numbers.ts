/**
 * The sequence numbers of sequential nodes: signed 32-bit numbers with at least ten characters (`%010d`). Pure.
 *
 * Before ZooKeeper 3.6, 2147483647 is followed by -2147483648, and -1 by 0. Since 3.6 the stored counter never
 * decreases (ZOOKEEPER-3249), so it stays at 2147483647 and that number is given out again and again. A negative number
 * then occurs only if the leader prepares a create while an earlier create is still in flight, because it adds 1 to the
 * earlier create's number.
 */

import type { Stat } from './port.js';

/** The regular expression for a sequence number. */
export const SEQUENCE_NUMBER = String.raw`(?:\d{10}|-\d{9,10})`;

export const LAST_SEQUENCE = 2 ** 31 - 1;

/** Whether a number is the last one or has overflowed. Such a number does not show which node was created first. */
export const isExhaustedSequence = (number: string): boolean =>
  number.startsWith('-') || Number(number) === LAST_SEQUENCE;

/**
 * Returns the number of a node's next sequential child, which is the count of children that were ever created. Servers
 * report `cversion = 2 * count - numChildren`, which overflows once the count reaches 2^30.
 */
export function nextSequenceOf({ cversion, numChildren }: Pick<Stat, 'cversion' | 'numChildren'>): number {
  return (cversion + numChildren) >>> 1;
}

/** Whether a node's counter has reached the last sequence number. */
export const hasExhaustedCounter = (stat: Pick<Stat, 'cversion' | 'numChildren'>): boolean =>
  nextSequenceOf(stat) === LAST_SEQUENCE;

/** Compares by creation order: negative if `a` was created first. Valid if the two are less than 2^31 nodes apart. */
export const compareSequence = (a: string, b: string): number => (Number(a) - Number(b)) | 0;
