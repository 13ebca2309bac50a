/** Ranks the points at which a removal may have started. Pure. */
import type { Break, Removal } from './removal.js';

/** Besides the most likely break, only the longest pauses are offered. */
const MAX_PAUSES = 2;

export interface Starts {
  /** For each possible start, the number of deletes from there on. The most likely start is the first. */
  readonly counts: readonly [number, ...number[]];
  /** Whether at most half of the deleted znodes have ever existed at the same time. */
  readonly hasTurnover: boolean;
}

export function findStarts(removal: Removal): Starts {
  const { deletes, breaks, generations } = removal;
  const total = deletes.length;
  const fullest = findFullestStart(removal);
  const hasTurnover = 2 * fullest.existingCount <= total;
  const [latestGeneration = total] = generations;
  const byCreations = hasTurnover ? latestGeneration : fullest.count;
  const byBreaks = breaks.find(({ isLikely }) => isLikely)?.count;
  const pauses = keepLongest(breaks).slice(-MAX_PAUSES);
  const likeliest = byBreaks ?? byCreations;
  const others = new Set([byCreations, ...pauses.map(({ count }) => count), total]);
  others.delete(likeliest);
  return { counts: [likeliest, ...[...others].sort((a, b) => a - b)], hasTurnover };
}

/** Keeps each break that is much longer than all later ones. Of the similar pauses of a loop, that leaves the last. */
function keepLongest(breaks: readonly Break[]): Break[] {
  const kept: Break[] = [];
  for (const next of breaks) if (next.pauseMs >= 2 * (kept.at(-1)?.pauseMs ?? 0)) kept.push(next);
  return kept;
}

/** Finds the start at which most of the deleted znodes existed. A recursive delete lists its znodes first. */
function findFullestStart({ deletes, generations }: Removal): { count: number; existingCount: number } {
  const starts = [deletes.length, ...generations.toReversed()].map((count) => {
    const zxid = deletes[count - 1]?.transaction.zxid ?? 0n;
    const existing = deletes.filter(({ createdZxid }, index) => index < count && createdZxid < zxid);
    return { count, existingCount: existing.length };
  });
  return starts.reduce((best, start) => (start.existingCount > best.existingCount ? start : best));
}
