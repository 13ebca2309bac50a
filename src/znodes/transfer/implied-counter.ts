/** Infers a parent's sequence counter from the name of a child. Pure. */

/** Matches a sequence number with a leading zero. Ten digits without one are more likely to be a Unix time. */
const SEQUENCE_SUFFIX = /(?<!\d)0\d{9}$/;
/** Matches the end of a hexadecimal hash or a UUID, but not a prefix such as `node`. */
const HASH_SUFFIX = /(?:[\da-f]{16}|-[\da-f]{12})$/i;
/** A source may have gained this many children after its counter was read. */
const MAX_NEWER_CHILDREN = 10_000;

export const hasSequenceNumber = (path: string): boolean => SEQUENCE_SUFFIX.test(path.slice(-11));

/**
 * Returns the minimum counter that the number in a znode's name implies for its parent, or 0. `recorded` is the counter
 * that the source has for that parent. Digits that are far above it cannot be a sequence number.
 */
export function impliedCounterOf(path: string, recorded?: number): number {
  if (!hasSequenceNumber(path)) return 0;
  const implied = Number(path.slice(-10)) + 1;
  if (implied <= (recorded ?? 0) + MAX_NEWER_CHILDREN) return implied;
  return recorded === undefined && !HASH_SUFFIX.test(path) ? implied : 0;
}

/** Whether a znode's name ends with a number that its parent's counter has given out. */
export function isSequentialChild(path: string, parentCounter: number): boolean {
  const suffix = path.slice(-10);
  return /^\d{10}$/.test(suffix) && Number(suffix) < parentCounter;
}
