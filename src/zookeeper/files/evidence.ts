/** Collects what the files of all servers and zkd's records show about one history. Pure. */
import { epochOf, isTransaction } from '../four-letter-words.js';
import { findEpochStarts } from './epoch-starts.js';
import { allRangesOf, maxZxid, type Period, type SnapshotEntry, type Source } from './inventory.js';
import type { LoggedRange } from './logged-range.js';

/** What is known about an ensemble's history besides its files. */
export interface KnownHistory {
  /** Transactions that were committed before any data was lost. */
  readonly committed: readonly bigint[];
  /** Set if the servers are known to have restarted with less data: the zxid from which they continued. */
  readonly restartedFrom?: bigint;
  /** Set for a history that has replaced the recorded one, and has none of its transactions. */
  readonly hasStartedOver?: boolean;
}

export interface Evidence extends KnownHistory {
  readonly ranges: readonly LoggedRange[];
  readonly snapshots: readonly SnapshotEntry[];
  /** The last transaction before each epoch, for the epochs whose start is in some log. */
  readonly starts: ReadonlyMap<number, bigint>;
  /** Transactions that some server is known to have reached. */
  readonly reached: readonly bigint[];
  /** Transactions that the files show to have been committed. */
  readonly confirmed: readonly bigint[];
  /** The epochs up to this one are known to have started with all committed transactions. */
  readonly verifiedEpoch: number;
  readonly syncLimitMs: number;
  /** Returns when the server that has logged a range was frozen. */
  readonly pausesOf: (range: LoggedRange) => readonly Period[];
}

/** Ten ticks of two seconds, which is the longest of the usual settings. */
const DEFAULT_SYNC_LIMIT_MS = 20_000;

/** `isRelated` selects the files, because the zxids of unrelated histories say nothing about this one. */
export function collectEvidence(
  sources: readonly Source[],
  known: KnownHistory,
  isRelated: (file: LoggedRange | SnapshotEntry) => boolean,
): Evidence {
  const servers = sources.map(({ inventory, isObserver }) => ({
    isObserver,
    ranges: allRangesOf(inventory).filter(isRelated),
    snapshots: inventory.snapshots.filter(isRelated),
  }));
  const ranges = servers.flatMap((server) => server.ranges);
  const snapshots = servers.flatMap((server) => server.snapshots);
  const verifiedEpoch = epochOf(maxZxid(known.committed));
  const starts = findStarts(sources, isRelated);
  for (const [epoch, from] of starts) {
    const isDisproved = known.committed.some((zxid) => zxid > from && isTransaction(zxid) && epochOf(zxid) < epoch);
    if (isDisproved && epoch <= verifiedEpoch) starts.delete(epoch);
  }
  const reached = [
    ...known.committed,
    ...ranges.map(({ last }) => last),
    ...snapshots.flatMap(({ zxid, lastChange }) => [zxid, lastChange]),
  ];
  // After an epoch without transactions, only a snapshot shows the last write that the leader had.
  const startZxids = [...starts.values()];
  const startSnapshots = snapshots.filter(({ zxid }) => !isTransaction(zxid) && startZxids.includes(zxid));
  const inherited = [...startZxids, ...startSnapshots.map(({ lastChange }) => lastChange)];
  const limits = sources.flatMap(({ syncLimitMs }) => syncLimitMs ?? []);
  return {
    ...known,
    ranges,
    snapshots,
    starts,
    reached: reached.filter(isTransaction),
    // An epoch can start only after a quorum has all transactions of its leader.
    confirmed: [...inherited, ...servers.flatMap(listConfirmed)].filter(isTransaction),
    verifiedEpoch,
    syncLimitMs: limits.length > 0 ? Math.max(...limits) : DEFAULT_SYNC_LIMIT_MS,
    pausesOf: (range) => sources.find(({ inventory }) => allRangesOf(inventory).includes(range))?.findPauses?.() ?? [],
  };
}

function findStarts(sources: readonly Source[], isRelated: (range: LoggedRange) => boolean): Map<number, bigint> {
  const found = sources.flatMap(({ inventory }) => findEpochStarts(inventory)).filter(({ range }) => isRelated(range));
  const starts = new Map<number, bigint>();
  for (const epoch of new Set(found.map(({ range }) => epochOf(range.first)))) {
    const all = found.filter(({ range }) => epochOf(range.first) === epoch).map(({ from }) => from);
    // After an epoch without transactions, its leader is at a zxid that does not show the last transaction.
    const exact = all.filter((from) => from === 0n || isTransaction(from));
    // One server may have lost a log that another one still has.
    starts.set(epoch, maxZxid(exact.length > 0 ? exact : all));
  }
  return starts;
}

/** A snapshot has only committed transactions, unless its server has restarted or stopped following since. */
function listConfirmed(server: Pick<Evidence, 'ranges' | 'snapshots'> & Pick<Source, 'isObserver'>): bigint[] {
  const { ranges, snapshots, isObserver } = server;
  if (isObserver) return ranges.map(({ last }) => last);
  return snapshots
    .filter(({ zxid }) => ranges.some(({ first, last }) => first - 1n <= zxid && zxid < last))
    .map(({ zxid, lastChange }) => (isTransaction(zxid) ? zxid : lastChange));
}
