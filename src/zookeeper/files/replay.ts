/** Finds the states that a server can load from its files. Pure. */
import { epochOf } from '../four-letter-words.js';
import { findEpochStarts, isFirstTransaction, listRanges, type ListedRange } from './epoch-starts.js';
import { maxZxid, rangesOf, snapshotZxidsOf, type Inventory, type SnapshotEntry, type Source } from './inventory.js';
import type { Lineage } from './lineage.js';
import type { LoggedRange } from './logged-range.js';
import { isNewBeginning } from './restore-log.js';
import type { Timeline, Timelines } from './timeline.js';

/** The data that a server can load from one snapshot and the logs after it. */
export interface DataState {
  /** Undefined if there is no snapshot, and the logs start with the ensemble's first transaction. */
  readonly snapshot: SnapshotEntry | undefined;
  readonly zxid: bigint;
  /** The time of the last transaction, or undefined if no log has it. */
  readonly timeMs: number | undefined;
  /** How far the state has all acknowledged transactions. It is less than `zxid` if some were left out. */
  readonly intactUntil: bigint;
  /** Whether the transactions that were left out are missing from this source only. */
  readonly hasOwnGap: boolean;
  /** False if the snapshot has parts of transactions that no log completes. */
  readonly isExact: boolean;
  /** The last write in the snapshot, and the last one of each epoch in the logs after it. */
  readonly changes: readonly bigint[];
  readonly timeline: Timeline;
}

/** What the files of all servers show about their histories. */
export interface Histories {
  readonly timelines: Timelines;
  lineageOf(timeline: Timeline): Lineage;
}

/** Returns the intact snapshots, newest first. Undefined stands for an empty tree to which all logs can be applied. */
export function listBases(inventory: Inventory): (SnapshotEntry | undefined)[] {
  const snapshots = inventory.snapshots.filter(({ isIntact }) => isIntact).reverse();
  const [oldest] = rangesOf(inventory);
  const hasStandalonePast = snapshots.some((snapshot) => snapshot.hasStandalonePast);
  const first = oldest?.first ?? 0n;
  const hasFirstTransaction = hasStandalonePast ? first === 1n : isFirstTransaction(first);
  const hasEmptySnapshot = snapshots.at(-1)?.zxid === 0n || inventory.unreadSnapshots?.includes(0n);
  return hasFirstTransaction && !hasEmptySnapshot ? [...snapshots, undefined] : snapshots;
}

/** Follows the logs of a source from each snapshot, up to the first gap, damage or dropped proposal. */
export function replayFrom(
  snapshots: readonly (SnapshotEntry | undefined)[],
  source: Source,
  histories: Histories,
): DataState[] {
  const ranges = listRanges(source.inventory).filter(({ isBehindDamage }) => !isBehindDamage);
  return snapshots.map((snapshot) => replay(snapshot, ranges, source, histories));
}

/** The source of a recovery keeps the files of the branches that the user has decided against. */
export function skipRejected(states: readonly DataState[], { inventory }: Source): readonly DataState[] {
  const recovery = findEpochStarts(inventory).findLast(({ range, from }) =>
    isNewBeginning(epochOf(from), epochOf(range.first)),
  );
  const recovered = states.filter(({ zxid }) => recovery && zxid >= recovery.range.first);
  return recovered.length > 0 ? recovered : states;
}

/** Returns the states that end before a snapshot of a later epoch, if no file shows whether that includes them. */
export function findPossibleBranches(
  states: readonly DataState[],
  { inventory }: Source,
  histories: Histories,
): DataState[] {
  const distinct = states.filter((state, index) => states.findIndex(({ zxid }) => zxid === state.zxid) === index);
  return distinct.filter(({ zxid, changes, timeline }) => {
    const next = inventory.snapshots.find((snapshot) => snapshot.isIntact && snapshot.zxid > zxid);
    const endsEpoch = next !== undefined && epochOf(next.zxid) > epochOf(zxid);
    return endsEpoch && changes.length > 0 && !histories.lineageOf(timeline).hasKnownEnd(epochOf(zxid));
  });
}

/** Returns whether a state has a write of a user. Its zxid does not show that, because sessions raise it too. */
export const hasWrites = (state: DataState | undefined): boolean => state !== undefined && state.changes.length > 0;

/** Returns the last write of a state, which also names it as a branch. */
export const lastChangeOf = ({ changes, zxid }: DataState): bigint => maxZxid(changes) || zxid;

function replay(
  snapshot: SnapshotEntry | undefined,
  ranges: readonly ListedRange[],
  { inventory, isServed, isSuspect }: Source,
  histories: Histories,
): DataState {
  const { timelines } = histories;
  let zxid = snapshot?.zxid ?? 0n;
  let timeline = timelines.of(snapshot);
  let gapAt = isSuspect ? 0n : undefined;
  const applied: LoggedRange[] = [];
  for (const { range, mayFollowOthers } of ranges.filter((listed) => listed.range.last >= zxid)) {
    const next = timelines.of(range);
    if (zxid > 0n && timelines.areUnrelated(timeline, next)) break;
    // Without the first condition, hundreds of logs and snapshots would take a minute.
    const hasReceivedSnapshot = range.first > zxid + 1n && hasSnapshotBetween(inventory, zxid, range.first);
    const isGap = !histories.lineageOf(next).continues(zxid, range.first, !mayFollowOthers && !hasReceivedSnapshot);
    // A server that has a snapshot does not serve what its logs would give without one.
    const mayBeServed = isServed && (snapshot !== undefined || inventory.snapshots.every(({ isIntact }) => !isIntact));
    if (isGap && (hasReceivedSnapshot || !mayBeServed)) break;
    if (isGap) gapAt ??= zxid;
    zxid = maxZxid([zxid, range.last]);
    timeline = next;
    applied.push(range);
  }
  const inSnapshot = snapshot?.lastChange ?? 0n;
  const logged = applied.map(({ lastChange }) => lastChange).filter((change) => change > 0n);
  const lastOfEpochs = new Map(logged.map((change) => [epochOf(change), change]));
  return {
    snapshot,
    zxid,
    timeMs: applied.at(-1)?.timeMs,
    intactUntil: histories.lineageOf(timeline).intactUntil(gapAt ?? zxid),
    hasOwnGap: gapAt !== undefined,
    isExact: zxid >= (snapshot?.maxZxid ?? 0n),
    changes: [inSnapshot < zxid ? inSnapshot : zxid, ...lastOfEpochs.values()].filter((change) => change > 0n),
    timeline,
  };
}

const hasSnapshotBetween = (inventory: Inventory, last: bigint, next: bigint): boolean =>
  snapshotZxidsOf(inventory).some((zxid) => last < zxid && zxid < next);
