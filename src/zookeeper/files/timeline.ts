/**
 * Recognises histories that use the same zxids for different transactions. Servers that restart without any files count
 * from the first epoch again, so only the times show that their writes are not the old ones. A quorum that has
 * forgotten an epoch also starts it again, but keeps the earlier transactions. A server keeps its logs when it receives
 * the snapshot of another history, so its files can belong to several timelines. Pure.
 */
import { compare } from '../../runtime/compare.js';
import { epochOf, isTransaction } from '../four-letter-words.js';
import { findEpochStarts, isEmptyAt, isFirstTransaction } from './epoch-starts.js';
import { allRangesOf, maxZxid, type Inventory, type SnapshotEntry, type Stamp } from './inventory.js';
import { secondOf, timeAt, type LoggedRange } from './logged-range.js';

/** Transactions that are known to belong to one history. */
export interface Timeline {
  /** They are ordered by their first zxids. */
  readonly ranges: readonly LoggedRange[];
  /** The first transactions of older logs, which may be left from a history that a server has given up. */
  readonly origins: readonly Stamp[];
  /** Whether a server has applied the first of the transactions to an empty tree. */
  readonly startsEmpty: boolean;
}

/** How far the clocks of two leaders may differ. */
const MAX_CLOCK_SKEW_MS = 5 * 60_000;
/** How far the clock of one leader may be set back. */
const MAX_CLOCK_STEP_MS = 10_000;

/** It is related to every other timeline. */
const UNKNOWN_TIMELINE: Timeline = { ranges: [], origins: [], startsEmpty: false };

export class Timelines {
  readonly #byFile = new Map<LoggedRange | SnapshotEntry, Timeline>();
  /** The unrelated timelines of each one, with the last transaction that both have. */
  readonly #unrelated = new Map<Timeline, Map<Timeline, bigint>>();

  constructor(inventories: readonly Inventory[]) {
    const logged = mergeParts(inventories.flatMap(splitIntoParts));
    for (const timeline of logged) for (const range of timeline.ranges) this.#byFile.set(range, timeline);
    const unlogged = inventories.flatMap((inventory) => this.#assignSnapshots(inventory, logged));
    this.#separateSnapshots(unlogged, logged);
    const timelines = [...new Set(this.#byFile.values())];
    for (const timeline of timelines) {
      const unrelated = timelines.filter((other) => other !== timeline && areUnrelated(timeline, other));
      this.#unrelated.set(timeline, new Map(unrelated.map((other) => [other, findLastCommonZxid(timeline, other)])));
    }
  }

  of(file: LoggedRange | SnapshotEntry | undefined): Timeline {
    return (file && this.#byFile.get(file)) ?? UNKNOWN_TIMELINE;
  }

  areUnrelated(a: Timeline, b: Timeline): boolean {
    return this.#unrelated.get(a)?.has(b) ?? false;
  }

  /** Returns the last transaction that two unrelated timelines share, or 0. Returns undefined for related ones. */
  findCommonEnd(a: Timeline, b: Timeline): bigint | undefined {
    return this.#unrelated.get(a)?.get(b);
  }

  /** Returns whether an unrelated history is older than this one. */
  hasStartedOver(timeline: Timeline): boolean {
    const startMs = (each: Timeline): number => startOfTimeline(each)?.timeMs ?? NaN;
    return [...(this.#unrelated.get(timeline) ?? [])].some(
      ([other, common]) => common === 0n && startMs(other) < startMs(timeline),
    );
  }

  /**
   * Assigns each snapshot to the logs that lead to it or continue it, preferably those of its own server. Returns the
   * snapshots for which that server has no such log.
   */
  #assignSnapshots(inventory: Inventory, timelines: readonly Timeline[]): SnapshotEntry[] {
    const unlogged: SnapshotEntry[] = [];
    const ranges = allRangesOf(inventory);
    const starts = findEpochStarts(inventory);
    for (const snapshot of inventory.snapshots) {
      const { zxid } = snapshot;
      const touches = ({ first, last }: LoggedRange): boolean => first - 1n <= zxid && zxid <= last;
      const own = starts.find(({ from }) => from === zxid)?.range ?? ranges.findLast(touches);
      const [only, ...others] = own ? [this.of(own)] : timelines.filter((timeline) => timeline.ranges.some(touches));
      const nearest = this.of(ranges.findLast(({ last }) => last < zxid) ?? ranges[0]);
      this.#byFile.set(snapshot, only && others.length === 0 ? only : nearest);
      if (!own) unlogged.push(snapshot);
    }
    return unlogged;
  }

  /** Gives a snapshot a timeline of its own if its time rules out a history to which its zxid has related it. */
  #separateSnapshots(snapshots: readonly SnapshotEntry[], logged: readonly Timeline[]): void {
    const dated = new Map(snapshots.map((snapshot) => [snapshot, toTimeline(snapshot)]));
    const all = [...logged, ...dated.values()];
    for (const [snapshot, own] of dated) {
      const assigned = this.of(snapshot);
      const ruledOut = all.filter((other) => areUnrelated(own, other) && findLastCommonZxid(own, other) === 0n);
      if (ruledOut.some((other) => other === assigned || !areUnrelated(assigned, other)))
        this.#byFile.set(snapshot, own);
    }
  }
}

/** Returns the timeline of a log that has only the last transaction whose time the snapshot shows. */
function toTimeline({ lastModification }: SnapshotEntry): Timeline {
  if (!lastModification) return UNKNOWN_TIMELINE;
  const { zxid, timeMs } = lastModification;
  return { ...UNKNOWN_TIMELINE, ranges: [{ first: zxid, last: zxid, lastChange: zxid, timeMs, end: 0 }] };
}

/** Splits the logs of a server wherever it may have received a snapshot. */
function splitIntoParts(inventory: Inventory): Timeline[] {
  const starts = new Map(findEpochStarts(inventory).map(({ range, from }) => [range, from]));
  const parts: LoggedRange[][] = [];
  for (const range of allRangesOf(inventory).filter(({ index }) => index)) {
    const part = parts.at(-1);
    const predecessor = starts.get(range) ?? range.first - 1n;
    if (part && leadsTo(inventory, part.at(-1)?.last, predecessor)) part.push(range);
    else parts.push([range]);
  }
  const { origin, snapshots } = inventory;
  return parts.map((ranges, index) => {
    const from = ranges[0] && starts.get(ranges[0]);
    const startsEmpty = from !== undefined && isEmptyAt(from, snapshots);
    return { ranges, origins: origin && index === 0 ? [origin] : [], startsEmpty };
  });
}

/** The leader of an epoch without transactions has two snapshots of the same tree, from before and after it. */
function leadsTo({ snapshots }: Inventory, last: bigint | undefined, zxid: bigint): boolean {
  if (last === zxid) return true;
  const lastChangeAt = (at: bigint | undefined): bigint | undefined =>
    snapshots.find((snapshot) => snapshot.zxid === at)?.lastChange;
  return !isTransaction(zxid) && lastChangeAt(zxid) !== undefined && lastChangeAt(zxid) === lastChangeAt(last);
}

/** Merges the parts that have a transaction in common, unless they use another zxid for different transactions. */
function mergeParts(parts: readonly Timeline[]): Timeline[] {
  let timelines: Timeline[] = [];
  for (const part of parts) {
    const joined = [part];
    for (const other of timelines) {
      const hasCommonPart = findLastCommonZxid(part, other) > 0n;
      if (hasCommonPart && !joined.some((each) => hasConflict(each, other))) joined.push(other);
    }
    const ranges = joined.flatMap((each) => each.ranges).sort((a, b) => compare(a.first, b.first));
    const origins = joined.flatMap((each) => each.origins);
    const startsEmpty = joined.some((each) => each.startsEmpty);
    timelines = [...timelines.filter((other) => !joined.includes(other)), { ranges, origins, startsEmpty }];
  }
  return timelines;
}

/** Zxids that are in the logs of two timelines. */
interface Overlap {
  readonly first: bigint;
  readonly last: bigint;
  /** Whether they stand for the same transactions. */
  readonly isSame: boolean;
}

function findOverlap(one: LoggedRange, other: LoggedRange): Overlap | undefined {
  const first = one.first > other.first ? one.first : other.first;
  const last = one.last < other.last ? one.last : other.last;
  if (first > last) return undefined;
  return { first, last, isSame: secondOf(timeAt(one, first)) === secondOf(timeAt(other, first)) };
}

const listOverlaps = (a: Timeline, b: Timeline): Overlap[] =>
  a.ranges.flatMap((one) => b.ranges.flatMap((other) => findOverlap(one, other) ?? []));

const hasConflict = (a: Timeline, b: Timeline): boolean => listOverlaps(a, b).some(({ isSame }) => !isSame);

/** Returns the last transaction that is in the logs of both timelines before they differ, or 0. */
function findLastCommonZxid(a: Timeline, b: Timeline): bigint {
  const overlaps = listOverlaps(a, b);
  const conflicts = overlaps.filter(({ isSame }) => !isSame);
  const common = overlaps.filter(({ last }) => conflicts.every(({ first }) => last < first));
  return maxZxid(common.map(({ last }) => last));
}

const areUnrelated = (a: Timeline, b: Timeline): boolean =>
  hasConflict(a, b) || hasStartedOver(a, b) || hasStartedOver(b, a);

/** Returns the first transaction in the logs of a timeline. */
const startOfTimeline = ({ ranges: [range] }: Timeline): Stamp | undefined =>
  range && { zxid: range.first, timeMs: timeAt(range, range.first) };

function hasStartedOver(timeline: Timeline, other: Timeline): boolean {
  const start = startOfTimeline(timeline);
  if (!start) return false;
  const [earliest = start] = [start, ...timeline.origins].sort((a, b) => a.timeMs - b.timeMs);
  return wasReachedBefore(start, other, timeline.startsEmpty) || wasReachedBefore(earliest, other);
}

/** Returns whether `other` reached this zxid before this time. If so, the transaction is not part of its history. */
function wasReachedBefore({ zxid, timeMs }: Stamp, other: Timeline, startsEmpty = false): boolean {
  const next = other.ranges.find(({ last }) => last >= zxid);
  if (!next) return false;
  if (next.first <= zxid) return secondOf(timeAt(next, zxid)) < secondOf(timeMs);
  // Logs that no longer reach back to the creation of their ensemble are further from it than clocks differ.
  if (startsEmpty || isFirstTransaction(zxid)) return timeAt(next, next.first) < timeMs;
  const toleranceMs = epochOf(next.first) === epochOf(zxid) ? MAX_CLOCK_STEP_MS : MAX_CLOCK_SKEW_MS;
  return timeAt(next, next.first) + toleranceMs < timeMs;
}
