/** Ranks the points at which a removal may have started. Pure. */
import type { Break, Removal } from './removal.js';

/** Besides the latest break and a likely one, only the longest pauses are offered. */
const MAX_PAUSES = 2;

export interface Starts {
  /** For each possible start, the number of deletes from there on. The most likely start is the first. */
  readonly counts: readonly [number, ...number[]];
  /** Whether at most half of the deleted znodes have ever existed at the same time. */
  readonly hasTurnover: boolean;
}

export function findStarts(removal: Removal): Starts {
  const { deletes, generations } = removal;
  const breaks = isSteady(removal) ? [] : removal.breaks;
  const total = deletes.length;
  if (breaks.length === 0 && generations.length === 0) return { counts: [total], hasTurnover: false };
  const fullest = findFullestStart(removal);
  const hasTurnover = 2 * fullest.existingCount <= total;
  const [latestGeneration = total] = generations;
  const byCreations = hasTurnover ? latestGeneration : fullest.count;
  const likely = breaks.find(({ isLikely }) => isLikely);
  // If the earlier deletes are something else, the removal has probably started at the latest break.
  const byBreaks = likely && breaks[0]?.count;
  const pauses = keepLongest(breaks).slice(-MAX_PAUSES);
  const likeliest = byBreaks ?? byCreations;
  const others = new Set([byCreations, total, ...[breaks[0], likely, ...pauses].map((point) => point?.count ?? total)]);
  others.delete(likeliest);
  return { counts: [likeliest, ...[...others].sort((a, b) => a - b)], hasTurnover };
}

/** Returns whether the removal is only slow, with about the same pause before each of its transactions. */
function isSteady({ deletes, breaks }: Removal): boolean {
  if (breaks.length < 2 || breaks.some(({ isLikely }) => isLikely)) return false;
  const pauses = breaks.map(({ pauseMs }) => pauseMs).sort((a, b) => a - b);
  const transactions = new Set(deletes.map(({ transaction }) => transaction));
  return breaks.length === transactions.size - 1 && (pauses.at(-1) ?? 0) < 2 * (pauses[0] ?? 0);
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
