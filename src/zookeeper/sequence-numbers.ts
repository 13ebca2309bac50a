/**
 * The sequence numbers of sequential nodes: signed 32-bit numbers with at least ten characters (`%010d`). 2147483647 is
 * followed by -2147483648, and -1 by 0. Pure.
 */

import type { Stat } from './port.js';

/** The regular expression for a sequence number. */
export const SEQUENCE_NUMBER = String.raw`(?:\d{10}|-\d{9,10})`;

/**
 * Returns the number of a node's next sequential child. Servers count the children that were ever created, and report
 * twice that number minus the present children as `cversion`, which overflows from 2^30 on.
 */
export function nextSequenceOf({ cversion, numChildren }: Pick<Stat, 'cversion' | 'numChildren'>): number {
  return (cversion + numChildren) >>> 1;
}

/** Compares by creation order: negative if `one` was created first. Valid if the two are less than 2^31 nodes apart. */
export const compareSequence = (one: string, other: string): number => (Number(one) - Number(other)) | 0;
