/** Finds the transactions from which epochs have continued, as far as the files of one server show them. Pure. */
import { counterOf, epochOf, isTransaction } from '../four-letter-words.js';
import { maxZxid, snapshotZxidsOf, type Inventory, type SnapshotEntry, type Stamp } from './inventory.js';
import { timeAt, type LoggedRange } from './logged-range.js';

/** Returns whether a zxid is the first one of a single server or of an ensemble. */
export const isFirstTransaction = (zxid: bigint): boolean => counterOf(zxid) === 1n && epochOf(zxid) <= 1;

/** Returns whether a history has no data yet at a zxid. It may have begun with epochs without any transaction. */
export function isEmptyAt(zxid: bigint, snapshots: readonly SnapshotEntry[]): boolean {
  if (zxid === 0n) return true;
  return (
    !isTransaction(zxid) && snapshots.some((each) => each.zxid === zxid && each.isIntact && each.lastChange === 0n)
  );
}

/** Returns the oldest transaction in the logs of a server. */
export function findOldestTransaction({ origin, logs }: Inventory): Stamp | undefined {
  const range = logs[0]?.ranges[0];
  return origin ?? (range && { zxid: range.first, timeMs: timeAt(range, range.first) });
}

export interface ListedRange {
  readonly range: LoggedRange;
  /** Whether the server may have logged transactions just before this range that were not read. */
  readonly mayFollowOthers: boolean;
  readonly isBehindDamage: boolean;
}

/** Lists the ranges of all logs in order. */
export function listRanges({ logs }: Inventory): ListedRange[] {
  return logs.flatMap(({ ranges, damage, followsUnread = false }, position) => {
    const followsUnknown = followsUnread || logs[position - 1]?.damage?.hidesEnd === true;
    return [
      ...ranges.map((range, index) => ({
        range,
        mayFollowOthers: index === 0 && followsUnknown,
        isBehindDamage: false,
      })),
      ...(damage?.ranges ?? []).map((range) => ({ range, mayFollowOthers: true, isBehindDamage: true })),
    ];
  });
}

export interface EpochStart {
  /** The range with the first transaction of the epoch. */
  readonly range: LoggedRange;
  /** The zxid that the server had before. */
  readonly from: bigint;
}

export function findEpochStarts(inventory: Inventory): EpochStart[] {
  const snapshots = snapshotZxidsOf(inventory);
  return listRanges(inventory).flatMap(({ range, mayFollowOthers }, index, all) => {
    if (counterOf(range.first) !== 1n || mayFollowOthers) return [];
    const earlier = snapshots.filter((zxid) => zxid < range.first);
    // Snapshots are purged oldest first. Without an earlier one, the server may have received one that is gone now.
    if (earlier.length === 0) return [];
    const from = maxZxid([...earlier, all[index - 1]?.range.last ?? 0n]);
    // A server that has received a snapshot in this epoch does not show how the epoch started.
    return epochOf(from) === epochOf(range.first) ? [] : [{ range, from }];
  });
}
