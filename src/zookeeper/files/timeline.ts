/**
 * Recognises histories that use the same zxids for different transactions. Servers that restart without any files count
 * from the first epoch again, so only the times show that their writes are not the old ones. Pure.
 */
import { epochOf } from '../four-letter-words.js';
import { rangesOf, type Inventory, type LoggedRange, type Stamp } from './inventory.js';

/** Some transactions of a server, starting with the oldest. */
export type Timeline = readonly (Stamp & { readonly isOrigin?: true })[];

/** How far the clocks of two leaders may differ. */
const MAX_CLOCK_SKEW_MS = 5 * 60_000;
/** How far the clock of one leader may be set back. */
const MAX_CLOCK_STEP_MS = 10_000;

export function timelineOf(inventory: Inventory): Timeline {
  const stamps = rangesOf(inventory).flatMap(({ first, firstTimeMs }) =>
    firstTimeMs === undefined ? [] : [{ zxid: first, timeMs: firstTimeMs }],
  );
  return inventory.origin ? [{ ...inventory.origin, isOrigin: true }, ...stamps] : stamps;
}

export const areUnrelated = (a: Timeline, b: Timeline): boolean => hasStartedOver(a, b) || hasStartedOver(b, a);

/** Data that was loaded from a server's files. */
export interface Replayed {
  readonly timeline: Timeline;
  /** Some of the transactions after the snapshot. */
  readonly stamps: readonly Stamp[];
}

/**
 * Returns whether two states belong to unrelated histories. A server keeps its old logs when it receives the snapshot
 * of another history, so these count only if the states have no transaction in common.
 */
export function haveUnrelatedData(a: Replayed, b: Replayed): boolean {
  if (!areUnrelated(a.timeline, b.timeline)) return false;
  const times = new Map(a.stamps.map(({ zxid, timeMs }) => [zxid, timeMs]));
  return !b.stamps.some(({ zxid, timeMs }) => times.get(zxid) === timeMs);
}

export const stampsOf = ({ first, firstTimeMs, last, timeMs }: LoggedRange): Stamp[] => [
  ...(firstTimeMs === undefined ? [] : [{ zxid: first, timeMs: firstTimeMs }]),
  { zxid: last, timeMs },
];

/** The origin may be left from a history that the server has given up, so it does not show what it has now. */
const withoutOrigin = (timeline: Timeline): Timeline => timeline.filter(({ isOrigin }) => !isOrigin);

function hasStartedOver(timeline: Timeline, other: Timeline): boolean {
  const starts = [timeline[0], withoutOrigin(timeline)[0]];
  return starts.some((start) => start !== undefined && wasReachedBefore(start, withoutOrigin(other)));
}

/** Returns whether another history had already reached the zxid of a transaction before that was written. */
function wasReachedBefore({ zxid, timeMs }: Stamp, other: Timeline): boolean {
  const next = other.find((stamp) => stamp.zxid >= zxid);
  if (!next) return false;
  if (next.zxid === zxid) return next.timeMs < timeMs;
  const toleranceMs = epochOf(next.zxid) === epochOf(zxid) ? MAX_CLOCK_STEP_MS : MAX_CLOCK_SKEW_MS;
  return next.timeMs + toleranceMs < timeMs;
}
