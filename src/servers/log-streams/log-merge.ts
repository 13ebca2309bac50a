/** Merges the log lines of several members by time. Pure, except that it reads the given streams. */
import type { LogLine } from '../../engine/index.js';
import { compare } from '../../runtime/compare.js';

/** A line of a member's log. */
export interface MemberLine extends LogLine {
  readonly member: number;
  /** The address of a server that zkd does not manage. */
  readonly server?: string;
}

/**
 * Compares lines by time, earliest first. The engine's timestamps all have the same format and time zone, so they can
 * be compared as strings.
 */
export const byTime = (a: LogLine, b: LogLine): number => compare(a.time, b.time);

/**
 * Merges sources by time, and keeps only one line of each source in memory. The lines of one source stay in order, even
 * if their timestamps are out of order. If timestamps are equal, the source that is listed first comes first. Ending
 * the generator ends all sources.
 */
export async function* mergeByTime<T extends LogLine>(
  sources: readonly AsyncIterable<T>[],
): AsyncGenerator<T, void, undefined> {
  const iterators = sources.map((source) => source[Symbol.asyncIterator]());
  try {
    const heads = await Promise.all(iterators.map((iterator) => iterator.next()));
    for (;;) {
      let earliestIndex = -1;
      let earliest: T | undefined;
      for (const [index, head] of heads.entries()) {
        if (head.done === true || (earliest && byTime(earliest, head.value) <= 0)) continue;
        earliestIndex = index;
        earliest = head.value;
      }
      const iterator = iterators[earliestIndex];
      if (!earliest || !iterator) return;
      yield earliest;
      heads[earliestIndex] = await iterator.next();
    }
  } finally {
    await Promise.allSettled(iterators.map(async (iterator) => iterator.return?.()));
  }
}

/** Groups lines into batches of about `size` characters, so that they need not be passed on one by one. */
export async function* inBatches<T extends LogLine>(
  lines: AsyncIterable<T>,
  size: number,
): AsyncGenerator<T[], void, undefined> {
  let batch: T[] = [];
  let length = 0;
  for await (const line of lines) {
    batch.push(line);
    length += line.line.length + 1;
    if (length < size) continue;
    yield batch;
    batch = [];
    length = 0;
  }
  if (batch.length > 0) yield batch;
}
