/** Decides how far a history has to look beyond its period in order to describe its deletions. Pure. */
import type { Bound, TransactionStamp } from '../../data/index.js';
import { chooseUndo } from './choose-undo.js';
import type { Deletion } from './deletion-list.js';
import { MAX_PAUSE_MS, RETRY_WINDOW_MS } from './removal.js';

interface Scan {
  readonly deletions: readonly Deletion[];
  /** The first transaction of the requested period. */
  readonly periodStart: TransactionStamp | undefined;
}

interface LookBack {
  /** The last delete of the only deletion that matters, if there is one. */
  readonly deletionAt: bigint | undefined;
  /** The transaction with which the scan has started. */
  readonly start: TransactionStamp;
  /** The zxids of the snapshots, newest first. */
  readonly snapshots: readonly bigint[];
  /** How far to look before a deletion that may have started earlier. */
  readonly stepMs: number;
}

/**
 * Returns the deletions that the user may want to undo, starting with the most likely one. The routine work of an
 * application is left out, because it may have gone on without a pause since the oldest log.
 */
export function findCandidates(deletions: readonly Deletion[], deletionAt: bigint | undefined): Deletion[] {
  if (deletionAt !== undefined) return deletions.filter(({ last }) => last.zxid === deletionAt);
  const choice = chooseUndo(deletions);
  return choice ? [choice.deletion, ...choice.alternatives] : [];
}

/** Returns the bound before which the next scan has to start, or undefined if earlier logs do not matter. */
export function findEarlierBound(
  { deletions, periodStart }: Scan,
  { deletionAt, start, snapshots, stepMs }: LookBack,
): Bound | undefined {
  const candidates = findCandidates(deletions, deletionAt);
  const isChoosing = deletionAt === undefined;
  const times: number[] = [];
  for (const deletion of deletions) {
    const { first, isListed, mayStartEarlier } = deletion;
    if (!mayStartEarlier || first.timeMs - start.timeMs > MAX_PAUSE_MS) continue;
    // What looks like a backlog may be the end of a recursive delete.
    const mayBeChosen = isChoosing && isListed && deletion.isBacklog;
    if (mayBeChosen || candidates.includes(deletion)) times.push(first.timeMs - stepMs);
    else if (isListed && periodStart) times.push(periodStart.timeMs - MAX_PAUSE_MS);
  }
  const [chosen] = candidates;
  // An earlier part or attempt matters only if some of the deleted znodes already existed then.
  if (chosen && chosen.oldestZxid < start.zxid) times.push(chosen.first.timeMs - RETRY_WINDOW_MS);
  const timeMs = Math.min(...times);
  if (timeMs <= start.timeMs) return { zxid: start.zxid, timeMs };

  // Only the logs since a snapshot show whether a deletion can be undone.
  const snapshot = findSnapshotBefore(candidates, snapshots);
  const firstNeeded = snapshot === undefined ? start.zxid : snapshot + 1n;
  return firstNeeded < start.zxid ? { zxid: firstNeeded + 1n } : undefined;
}

/** Returns the oldest of the snapshots from which these deletions would be undone. */
export function findSnapshotBefore(deletions: readonly Deletion[], snapshots: readonly bigint[]): bigint | undefined {
  const needed = deletions.map(({ first }) => snapshots.find((snapshot) => snapshot < first.zxid));
  return snapshots.findLast((snapshot) => needed.includes(snapshot));
}
