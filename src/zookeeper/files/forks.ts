/**
 * Finds the epochs that have left out known transactions, and tells a failover from a loss. Both can leave the same
 * files: a tail that the next epoch does not have. So a fork is a failover unless something shows that its tail was
 * acknowledged. Pure.
 */
import { compare } from '../../runtime/compare.js';
import { epochOf } from '../four-letter-words.js';
import { isEmptyAt } from './epoch-starts.js';
import type { Evidence } from './evidence.js';
import { findVisibleWrite, hasTransactions, sliceOf, timeAt, trimToWrites, type Slice } from './logged-range.js';
import { isNewBeginning } from './restore-log.js';

export interface Fork {
  readonly epoch: number;
  /** The last transaction that the epoch has kept. */
  readonly from: bigint;
  /** False if the epoch has probably only dropped proposals that were never acknowledged. */
  readonly isLoss: boolean;
}

type Start = Pick<Fork, 'epoch' | 'from'>;

/** A leader without a quorum steps down after `syncLimit`. The factor allows for a busy one. */
const MAX_TAIL_IN_SYNC_LIMITS = 3;

const leavesOut = ({ epoch, from }: Start, zxid: bigint): boolean => zxid > from && epochOf(zxid) < epoch;

/** Returns the first of the forks that is a failover, and has dropped a transaction. */
export const findFailover = (forks: readonly Fork[], zxid: bigint): Fork | undefined =>
  forks.find((fork) => !fork.isLoss && leavesOut(fork, zxid));

/** Returns the forks, starting with the earliest. */
export function findForks(evidence: Evidence): Fork[] {
  const { starts, snapshots, reached, restartedFrom, verifiedEpoch, hasStartedOver } = evidence;
  const epochs = new Set([...starts.keys(), ...snapshots.map(({ zxid }) => epochOf(zxid))]);
  const forks: Fork[] = hasStartedOver ? [{ epoch: 0, from: 0n, isLoss: true }] : [];
  for (const epoch of [...epochs].sort((a, b) => a - b)) {
    const from = starts.get(epoch) ?? inferStart(epoch, forks, evidence);
    if (from === undefined || !reached.some((zxid) => leavesOut({ epoch, from }, zxid))) continue;
    forks.push({ epoch, from, isLoss: isLoss({ epoch, from }, forks, evidence) });
  }
  const isRestartUnlogged = restartedFrom !== undefined && forks.every(({ epoch }) => epoch <= verifiedEpoch);
  return isRestartUnlogged ? [...forks, { epoch: verifiedEpoch + 1, from: restartedFrom, isLoss: true }] : forks;
}

/** Returns the latest possible start of an epoch that no log shows, if a snapshot of it is missing earlier writes. */
function inferStart(epoch: number, earlier: readonly Fork[], evidence: Evidence): bigint | undefined {
  const { snapshots } = evidence;
  const snapshot = snapshots.find(
    ({ zxid, maxZxid, isIntact }) => isIntact && maxZxid <= zxid && epochOf(zxid) === epoch,
  );
  if (!snapshot) return undefined;
  const start = { epoch, from: snapshot.lastChange };
  const [logged] = findTail(start, earlier, evidence)
    .flatMap((slice) => findVisibleWrite(slice) ?? [])
    .sort(compare);
  const isOtherBranch = start.from === 0n || earlier.some((fork) => leavesOut(fork, start.from));
  if (logged !== undefined) return isOtherBranch ? start.from : logged - 1n;
  return snapshots.some(({ lastChange }) => isInTail(start, earlier, lastChange)) ? start.from : undefined;
}

/** The tail of a fork has what its epoch has left out, and no earlier failover has dropped. */
const isInTail = (start: Start, earlier: readonly Fork[], zxid: bigint): boolean =>
  leavesOut(start, zxid) && !findFailover(earlier, zxid);

const findTail = (start: Start, earlier: readonly Fork[], { ranges }: Evidence): Slice[] =>
  ranges
    .filter(({ last }) => leavesOut(start, last))
    .map((range) => sliceOf(range, start.from, findFailover(earlier, range.last)?.from))
    .filter(hasTransactions);

/** Returns whether an epoch with this start leaves out writes that were probably acknowledged. */
export function isLoss(start: Start, earlier: readonly Fork[], evidence: Evidence): boolean {
  const { committed, restartedFrom, verifiedEpoch, snapshots, confirmed } = evidence;
  const isRecorded = restartedFrom !== undefined || committed.some((zxid) => leavesOut(start, zxid));
  if (isRecorded && start.epoch > verifiedEpoch) return true;
  const tail = findTail(start, earlier, evidence);
  // Without a log, nothing shows that the tail is short.
  const isLogged = (zxid: bigint): boolean => tail.some(({ first, last }) => first <= zxid && zxid <= last);
  if (snapshots.some(({ lastChange }) => isInTail(start, earlier, lastChange) && !isLogged(lastChange))) return true;
  const writes = tail.flatMap((slice) => trimToWrites(slice) ?? []);
  if (writes.length === 0) return false;
  const isFromEmptyTree = isEmptyAt(start.from, snapshots);
  const isRestored = isNewBeginning(epochOf(start.from), start.epoch);
  const wasCommitted = confirmed.some(
    (zxid) => isInTail(start, earlier, zxid) && writes.some(({ first }) => first <= zxid),
  );
  const isTooLong = [...new Set(tail.map(({ first }) => epochOf(first)))].some((epoch) =>
    exceedsSyncLimit(
      tail.filter(({ first }) => epochOf(first) === epoch),
      evidence,
    ),
  );
  return isFromEmptyTree || isRestored || wasCommitted || isTooLong;
}

/**
 * Returns whether one leader has run for longer than it could have without a quorum. A leader that was frozen logs the
 * requests that have waited in its sockets when it wakes up, so a known pause does not count.
 */
function exceedsSyncLimit(slices: readonly Slice[], { syncLimitMs, pausesOf }: Evidence): boolean {
  const limitMs = MAX_TAIL_IN_SYNC_LIMITS * syncLimitMs;
  const times = slices.flatMap(({ range, first, last }) => [timeAt(range, first), timeAt(range, last)]);
  const startMs = Math.min(...times);
  const endMs = Math.max(...times);
  if (endMs - startMs <= limitMs) return false;
  const overlapsMs = slices
    .flatMap(({ range }) => pausesOf(range))
    .map(({ fromMs, untilMs }) => Math.min(untilMs, endMs) - Math.max(fromMs, startMs));
  return endMs - startMs - Math.max(0, ...overlapsMs) > limitMs;
}
