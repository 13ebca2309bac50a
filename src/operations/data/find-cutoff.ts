/** Finds a point in time in the logs, or reports which periods they cover. */
import { ZkdError } from '../../errors.js';
import { formatHex } from '../../zookeeper/index.js';
import { catchDamage, DamageError, readSnapshot, snapshotZxids, zxidIn } from '../../zookeeper/files/index.js';
import type { LogFault } from './formats/log-chain.js';
import { compareToPoint, formatPoint, formatStamp, type LogPoint, type TransactionStamp } from './log-point.js';
import { readTransactionLogs } from './read-logs.js';
import { findLogStart } from './select-logs.js';
import type { DataSource } from './sources/data-source.js';
import { listSnapshots } from './sources/find-committed.js';
import { readFromAnyMember } from './sources/lost-members.js';

/** The position in the logs at which a restore stops. */
export interface Cutoff {
  /** The first zxid that is left out. */
  readonly zxid: bigint;
  /** The highest zxid that a snapshot may contain if the restore is to start from that snapshot, if any. */
  readonly latest?: bigint;
}

/** Returns whether a fault leaves a period about which nothing is known: changes are missing or were discarded. */
const isGap = (fault: LogFault | undefined): fault is LogFault => fault !== undefined && fault.kind !== 'torn';

/** Returns the cutoff just before a point, or undefined if the files do not cover that point. */
export async function findCutoff(source: DataSource, point: LogPoint): Promise<Cutoff | undefined> {
  const cutoff = await findCutoffInLogs(source, point);
  if (cutoff || !('zxid' in point)) return cutoff;
  return (await isReplacedState(source, point.zxid - 1n)) ? { zxid: point.zxid } : undefined;
}

/** Returns whether a server had reached a zxid before a later snapshot replaced its data. */
async function isReplacedState(source: DataSource, zxid: bigint): Promise<boolean> {
  const snapshots = snapshotZxids(source.files.data);
  if (source.ensemble || !snapshots.some((snapshot) => snapshot > zxid)) return false;
  if (snapshots.includes(zxid)) return true;
  for await (const { transactions } of readTransactionLogs(source, zxid - 1n)) {
    const [first] = transactions;
    if (first) return first.zxid === zxid;
  }
  return false;
}

async function findCutoffInLogs(source: DataSource, point: LogPoint): Promise<Cutoff | undefined> {
  const start = await findLogStart(source, point);
  let last: bigint | undefined;
  for await (const { fault, transactions } of readTransactionLogs(source, start && start.zxid - 1n)) {
    if (isGap(fault)) last = undefined;
    for (const transaction of transactions) {
      const { zxid } = transaction;
      if (compareToPoint(transaction, point) >= 0) return cutoffAt(zxid, last, point);
      last = zxid;
    }
  }
  if (last === undefined) return undefined;
  const isCovered = 'zxid' in point ? point.zxid === last + 1n : point.timeMs <= (source.completeUntil?.timeMs ?? 0);
  return isCovered ? { zxid: last + 1n, latest: last } : undefined;
}

/** Returns the cutoff at the first zxid that is not before the point. `previous` is undefined after a gap. */
function cutoffAt(zxid: bigint, previous: bigint | undefined, point: LogPoint): Cutoff | undefined {
  if ('zxid' in point) return zxid === point.zxid ? { zxid, latest: zxid - 1n } : undefined;
  return previous === undefined ? undefined : { zxid, latest: previous };
}

interface Range {
  readonly from: TransactionStamp;
  to: TransactionStamp;
}

/**
 * Returns the ranges that can be restored, and the gaps in the logs. Each range runs from the end of a snapshot to the
 * next gap.
 */
async function findCoverage(source: DataSource): Promise<{ ranges: Range[]; gaps: string[]; hasRestore: boolean }> {
  const ranges: Range[] = [];
  const gaps = new Set<string>();
  let hasRestore = false;
  for (const name of (await listSnapshots(source)).reverse()) {
    if (zxidIn(name) <= (ranges.at(-1)?.to.zxid ?? -1n)) continue;
    const snapshot = await readFromAnyMember(() => readSnapshot(source.read('data', name)).catch(catchDamage));
    if (!snapshot || snapshot instanceof DamageError) continue;
    let range: Range | undefined;
    for await (const { fault, transactions } of readTransactionLogs(source, zxidIn(name))) {
      if (isGap(fault)) {
        // A snapshot that is older than the logs starts no range, so this is not a gap between two ranges.
        if (range) gaps.add(fault.message);
        if (fault.kind === 'loss') break;
        hasRestore = true;
        range = undefined;
      }
      const from = transactions.find(({ zxid }) => zxid > snapshot.maxZxid);
      const to = transactions.at(-1);
      if (!from || !to) continue;
      if (!range) {
        range = { from, to };
        ranges.push(range);
      }
      range.to = to;
    }
  }
  return { ranges, gaps: [...gaps], hasRestore };
}

/** Returns the error for a point that cannot be restored. The error lists the ranges that can be restored. */
export async function notCoveredError(source: DataSource, point: LogPoint): Promise<ZkdError> {
  const { ranges, gaps, hasRestore } = await findCoverage({ ...source, isReadOnce: true });
  const rangeList = ranges.map(({ from, to }) => `from ${formatStamp(from)} to ${formatStamp(to)}`).join(', and ');
  const covered =
    rangeList === '' ? 'They contain no change after an intact snapshot' : `They cover the changes ${rangeList}`;
  const lines = [
    `The files do not cover the state before ${formatPoint(point)}. ${covered}`,
    ...gaps.map((gap) => `  gap: ${gap}`),
  ];
  return new ZkdError('refused', lines.join('\n'), {
    suggestions: [
      ranges.length > 0 ? 'Pass a zxid or a time that the files cover, or use another backup' : 'Use another backup',
      ...(hasRestore ? ['Use the backup that the earlier restore saved as NAME-before-restore-TIME.tar.gz'] : []),
    ],
    details: { covered: ranges.map(({ from, to }) => ({ from: formatHex(from.zxid), to: formatHex(to.zxid) })) },
  });
}
