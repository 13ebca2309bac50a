/** Reads the changes of a znode or a tree from the transaction logs that cover a period. */
import { absolutePath, isWithin } from '../../znodes/index.js';
import { catchDamage, DamageError, readSnapshot, zxidIn } from '../../zookeeper/files/index.js';
import {
  compareToPoint,
  findLogEnd,
  findLogStart,
  findOldestRecord,
  listSnapshots,
  readFromAnyMember,
  readTransactionLogs,
  type DataSource,
  type LogBatch,
  type LogFault,
  type TransactionStamp,
} from '../data/index.js';
import type { ChangeSummary } from './changes/latest-changes.js';
import type { RunSummary } from './changes/latest-runs.js';
import type { Deletion } from './deletions/deletion-list.js';
import { findCandidates, findEarlierBound, findSnapshotBefore } from './deletions/look-back.js';
import type { OldEphemerals } from './deletions/removal-finder.js';
import { MAX_PAUSE_MS } from './deletions/removal.js';
import { HistoryScan, type HistoryEntry, type HistoryRequest } from './history-scan.js';

export { CAUSES, type HistoryEntry, type HistoryRequest } from './history-scan.js';

/** The first transaction of a standalone server, and that of an ensemble. */
const FIRST_ZXIDS = [0x1n, 0x100000001n];

/** A part of the logs. Without a limit, it extends to that end of the logs. */
interface LogRange {
  readonly start?: TransactionStamp;
  /** The first zxid that is not needed. */
  readonly end?: bigint;
}

/** Streams a history. Its fields are set once the logs are read. */
export class History {
  /** The first transaction of the logs, including those that were skipped. */
  first: TransactionStamp | undefined;
  /** The last transaction of the logs, or undefined if they were not read to their end. */
  last: TransactionStamp | undefined;
  /** The sessions of the listed changes that the logs do not show to be closed. */
  openSessions: ReadonlySet<string> = new Set();
  /** See {@link HistoryScan.deletions}. Only those that the user may want to undo are followed back to their start. */
  deletions: Deletion[] = [];
  /** See {@link HistoryScan.latestChanges}. */
  latestChanges: ChangeSummary[] = [];
  /** See {@link HistoryScan.latestRuns}. */
  latestRuns: RunSummary[] = [];
  /** See {@link HistoryScan.deletesWithEphemerals}. */
  deletesWithEphemerals: ReadonlySet<bigint> = new Set();
  /** See {@link HistoryScan.hasDeleteBehindDamage}. */
  hasDeleteBehindDamage = false;

  constructor(private readonly request: HistoryRequest) {}

  /** Whether the requested period starts before the logs, and the logs do not reach back to the ensemble's creation. */
  get startsBeforeLogs(): boolean {
    const { first, request } = this;
    if (!first || !request.since || FIRST_ZXIDS.includes(first.zxid)) return false;
    return compareToPoint(first, request.since) > 0;
  }

  /** Yields the changes in order, in batches. It reports a fault in the logs to `onFault`, and continues. */
  async *read(source: DataSource, onFault: (fault: LogFault) => void): AsyncGenerator<HistoryEntry[], void, undefined> {
    const { since, until } = this.request;
    let start = since && (await findLogStart(source, since));
    const end = until && (await findLogEnd(source, until));
    const oldest = start && (await findOldestRecord(source));
    let scan = await this.#createScan(source, { start });
    for await (const batch of readRange(source, { start, end })) {
      const [next] = batch.transactions;
      if (start && scan.needsEarlierLogs(batch)) {
        scan = await this.#rescan(source, { end: next?.zxid });
        start = undefined;
      }
      if (batch.fault && scan.isGapInPeriod(next)) onFault(batch.fault);
      const entries = scan.add(batch);
      if (entries.length > 0) yield entries;
    }
    const { first, last, openSessions } = scan;
    this.first = oldest ?? first;
    this.last = last && end !== undefined && last.zxid >= end ? undefined : last;
    this.openSessions = openSessions;
    this.latestChanges = scan.latestChanges;
    this.latestRuns = scan.latestRuns;
    this.deletesWithEphemerals = scan.deletesWithEphemerals;
    this.hasDeleteBehindDamage = scan.hasDeleteBehindDamage;
    // The files of a running server may have grown by the next scan.
    this.deletions = await this.#completeDeletions(source, scan, { start, end: last && last.zxid + 1n });
  }

  /** Scans again from earlier logs, for as long as these could change which deletion to undo, or how. */
  async #completeDeletions(source: DataSource, firstScan: HistoryScan, range: LogRange): Promise<Deletion[]> {
    const { deletionAt } = this.request;
    const { end } = range;
    let { start } = range;
    let scan = firstScan;
    let ephemerals: OldEphemerals | undefined;
    for (let stepMs = MAX_PAUSE_MS; start; stepMs *= 2) {
      const snapshots = await listSnapshots(source, start.zxid);
      const bound = findEarlierBound(scan, { deletionAt, start, snapshots: snapshots.map(zxidIn), stepMs });
      if (bound) start = await findLogStart(source, bound);
      else if (ephemerals) break;
      else {
        ephemerals = await readFromAnyMember(() => this.#readOldEphemerals(source, scan, snapshots));
        if (!ephemerals) break;
      }
      scan = await this.#rescan(source, { start, end }, ephemerals);
    }
    return scan.deletions;
  }

  /** Reads the ephemeral znodes of a snapshot, if a deletion may include the release of one from the skipped logs. */
  async #readOldEphemerals(
    source: DataSource,
    { deletions }: HistoryScan,
    snapshots: readonly string[],
  ): Promise<OldEphemerals | undefined> {
    const { request } = this;
    const unverified = findCandidates(deletions, request.deletionAt).filter(
      ({ isTree, isByApplication, first, oldestZxid }) =>
        oldestZxid === 0n && (!isTree || isByApplication || first.count === 1),
    );
    const zxid = findSnapshotBefore(unverified, snapshots.map(zxidIn));
    const name = snapshots.find((candidate) => zxidIn(candidate) === zxid);
    if (name === undefined) return undefined;
    const root = absolutePath(request.chroot ?? '/', request.path);
    const owners = new Map<string, bigint>();
    const snapshot = await readSnapshot(source.read('data', name), ({ path, owner }) => {
      if (owner !== null && isWithin(root, path)) owners.set(path, owner);
    }).catch(catchDamage);
    return snapshot instanceof DamageError || owners.size === 0 ? undefined : { zxid: zxidIn(name), owners };
  }

  async #createScan(source: DataSource, { start }: LogRange, ephemerals?: OldEphemerals): Promise<HistoryScan> {
    const snapshots = await listSnapshots(source, start?.zxid);
    return new HistoryScan(this.request, snapshots.map(zxidIn), ephemerals);
  }

  /** Scans a range without listing its changes. */
  async #rescan(source: DataSource, range: LogRange, ephemerals?: OldEphemerals): Promise<HistoryScan> {
    const { end } = range;
    const scan = await this.#createScan(source, range, ephemerals);
    for await (const batch of readRange(source, range))
      scan.add({ ...batch, transactions: batch.transactions.filter(({ zxid }) => end === undefined || zxid < end) });
    return scan;
  }
}

/** Yields the batches of a range. The last one reaches beyond it, and thus shows a gap at its end. */
async function* readRange(source: DataSource, { start, end }: LogRange): AsyncGenerator<LogBatch, void, undefined> {
  // No other scan follows one that starts with the oldest log.
  const isReadOnce = !start && !source.isForRestore;
  for await (const batch of readTransactionLogs(
    { ...source, isReadOnce, skipsDamage: true },
    start && start.zxid - 1n,
  )) {
    yield batch;
    const last = batch.transactions.at(-1);
    if (end !== undefined && last && last.zxid >= end && !last.followsDamage) return;
  }
}
