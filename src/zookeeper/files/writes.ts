/** Counts writes that may be in the files of several servers. Pure. */
import { compare } from '../../runtime/compare.js';
import { maxZxid } from './inventory.js';
import { countWrites, hasTransactions, sliceOf, timeAt, trimToWrites, type Slice } from './logged-range.js';

/** Transactions that change znodes. */
export interface Writes {
  /** How many of them are in logs. It is 0 if only a snapshot has them. */
  readonly count: number;
  /** False if there may be more than the logs have. */
  readonly isCountComplete: boolean;
  /** The first and the last one in the logs, with their times to the second. */
  readonly logged?: {
    readonly first: bigint;
    readonly last: bigint;
    readonly fromMs: number;
    readonly untilMs: number;
  };
  readonly last: bigint;
}

interface CountedSlice extends Slice {
  /** Whether the transaction before the slice counts too, if any log has it. */
  readonly hasPredecessor: boolean;
}

/**
 * Sums up the writes in some slices, which may overlap. `inSnapshots` are writes that snapshots show. Returns undefined
 * if there are none.
 */
export function sumUpWrites(slices: readonly CountedSlice[], inSnapshots: readonly bigint[]): Writes | undefined {
  const distinct: Slice[] = [];
  for (const { range, first, last } of slices.toSorted((a, b) => compare(a.first, b.first))) {
    const counted = maxZxid([first - 1n, distinct.at(-1)?.last ?? 0n]);
    const writes = trimToWrites(sliceOf(range, counted, last));
    if (writes) distinct.push(writes);
  }
  const [oldest] = distinct;
  const newest = distinct.at(-1);
  const last = maxZxid([newest?.last ?? 0n, ...inSnapshots]);
  if (last === 0n) return undefined;
  const count = distinct.reduce((sum, slice) => sum + countWrites(slice), 0);
  const isLogged = (zxid: bigint): boolean => slices.some((slice) => slice.first <= zxid && zxid <= slice.last);
  const predecessors = slices
    .filter((slice) => slice.hasPredecessor && hasTransactions(slice))
    .map(({ first }) => first - 1n);
  const writes = { count, isCountComplete: count > 0 && [...inSnapshots, ...predecessors].every(isLogged), last };
  if (!oldest || !newest || count === 0) return writes;
  const times = { fromMs: timeAt(oldest.range, oldest.first), untilMs: timeAt(newest.range, newest.last) };
  return { ...writes, logged: { first: oldest.first, last: newest.last, ...times } };
}
