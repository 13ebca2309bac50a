/** Finds the data that a restart would lose, or that a quorum has lost. Pure. */
import {
  chooseCopy,
  describeCopy,
  hasNoData,
  isFirstTransaction,
  isNewBeginning,
  logsSince,
  maxZxid,
  rangesOf,
  Stock,
  type StoredCopy,
  type DataState,
  type Inventory,
  type Source,
  type Writes,
} from '../../zookeeper/files/index.js';
import { compare } from '../../runtime/compare.js';
import { epochOf, formatHex, isTransaction } from '../../zookeeper/index.js';

/**
 * Returns why a server would not start with all of its data, or undefined if it would. `applied` is a zxid that the
 * server had reached before its files were read. Without its `version`, it is taken for a current release.
 */
export function findRestartLoss(
  { snapshots, logs }: Inventory,
  applied: bigint,
  version?: string | null,
): string | undefined {
  const snapshot = snapshots.findLast(({ isIntact }) => isIntact);
  // ZooKeeper 3.4 writes no snapshot of an empty tree, and applies its logs without one. Later releases refuse that.
  const needsSnapshot = snapshots.length > 0 || !version?.startsWith('3.4.');
  const [oldest] = rangesOf({ snapshots, logs });
  const hasAllLogs = oldest ? isFirstTransaction(oldest.first) : !isTransaction(applied);
  if (!snapshot && (needsSnapshot || !hasAllLogs)) return describeMissingSnapshot({ snapshots, logs });
  const needed = logsSince(
    logs.map(({ name }) => name),
    snapshot?.zxid ?? 0n,
  );
  const inventory = { snapshots: snapshot ? [snapshot] : [], logs: logs.filter(({ name }) => needed.includes(name)) };
  const [copy] = new Stock([{ inventory }]).copies;
  // A log also looks damaged where the server is writing, so only missing transactions count.
  const reached = maxZxid([applied, ...rangesOf(inventory).map(({ last }) => last)].filter(isTransaction));
  if (!copy?.latest || copy.latest.zxid >= reached) return undefined;
  return `it has reached ${formatHex(reached)}, but its files have ${describeCopy(copy)}`;
}

function describeMissingSnapshot({ snapshots, logs }: Inventory): string {
  if (snapshots.length > 0) return 'none of its snapshots is intact';
  return logs.length > 0 ? 'it has no snapshot' : 'its folders have no snapshot and no transaction log';
}

/** Writes in the files of a server that the quorum does not have. */
export interface UnservedWrites<S extends Source> {
  readonly copy: StoredCopy<S>;
  readonly writes: Writes;
}

export interface QuorumComparison<S extends Source> {
  /** The writes that were probably acknowledged, starting with the server that has the most of them. */
  readonly lost: readonly UnservedWrites<S>[];
  /** The proposals that failovers have dropped. */
  readonly dropped: readonly UnservedWrites<S>[];
  /** The latest data that a member serves, and that member. Undefined if no files show it. */
  readonly served?: { readonly copy: StoredCopy<S>; readonly state: DataState };
}

/** A server with a gap in its files has more in its memory than they show. */
const servedBy = ({ latest, inventory }: StoredCopy): DataState | undefined =>
  latest && !latest.hasOwnGap && rangesOf(inventory).every(({ last }) => last <= latest.zxid) ? latest : undefined;

/**
 * Compares the files of all servers with the data that the quorum serves. The serving members must be read last. A
 * member that has followed a quorum with less data serves that data, but still has its own in older files.
 */
export function compareWithQuorum<S extends Source>(
  stock: Stock<S>,
  isServing: (copy: StoredCopy<S>) => boolean,
): QuorumComparison<S> {
  const [served] = stock.copies
    .filter(isServing)
    .flatMap((copy) => {
      const state = servedBy(copy);
      return state ? { copy, state } : [];
    })
    .sort((a, b) => compare(b.state.zxid, a.state.zxid));
  const lost: UnservedWrites<S>[] = [];
  const dropped: UnservedWrites<S>[] = [];
  for (const copy of stock.copies) {
    const state = isServing(copy) ? servedBy(copy) : served?.state;
    if (!state) continue;
    // A log looks damaged where its server is writing, and has later transactions behind that point.
    const writes = stock.findMissingWrites(state, [copy], isServing(copy) ? state.zxid : undefined);
    // The source of a recovery keeps logs with the writes that the user has decided against.
    const isSettled = writes && isServing(copy) && isNewBeginning(epochOf(writes.last), epochOf(state.zxid));
    if (writes && !isSettled) lost.push({ copy, writes });
    for (const proposals of stock.findDroppedWrites(state, copy)) dropped.push({ copy, writes: proposals });
  }
  return { lost: lost.sort((a, b) => b.writes.count - a.writes.count), dropped, served };
}

/**
 * Returns the members whose files have another history, if the chosen data is what the quorum serves. A recovery would
 * then interrupt the quorum for nothing. Returns undefined for any other data. The members that are down come first.
 */
export function findOtherHistories<S extends Source>(
  stock: Stock<S>,
  chosen: DataState,
  isServing: (copy: StoredCopy<S>) => boolean,
): StoredCopy<S>[] | undefined {
  const states = stock.copies.filter(isServing).flatMap((copy) => servedBy(copy) ?? []);
  // The members are read at different times, so the chosen data may be that of any of them.
  const isCurrent = states.some((state) => !stock.findOwnWrites(state, [chosen]));
  const isOneHistory = stock.findBest(states.map((state) => ({ state }))).length === 1;
  if (!isCurrent || !isOneHistory || stock.findOwnWrites(chosen, states)) return undefined;
  const { lost, dropped } = compareWithQuorum(stock, isServing);
  // A member that is down may have a short tail of acknowledged writes.
  const unserved = [...lost, ...dropped.filter(({ copy }) => !isServing(copy))];
  return [...new Set(unserved.map(({ copy }) => copy))].sort((a, b) => Number(isServing(a)) - Number(isServing(b)));
}

/** Returns writes that could be recovered, but that would be lost if the servers were started and elected a leader. */
export function findElectionLoss<S extends Source>(stock: Stock<S>): UnservedWrites<S> | undefined {
  const states = stock.copies.flatMap(({ isObserver, latest }) => (isObserver ? [] : (latest ?? [])));
  const [elected] = states.toSorted((a, b) => compare(b.zxid, a.zxid));
  if (!elected) return undefined;
  for (const { state, copy } of chooseCopy(stock)) {
    const writes = stock.findMissingWrites(elected, [copy]) && stock.findOwnWrites(state, [elected], [copy]);
    if (writes) return { copy, writes };
  }
  return undefined;
}

/**
 * Returns whether a server would start without writes that were committed. After a power cut, one server may be ahead
 * by proposals that no client has seen acknowledged. Those do not count.
 */
export function isMissingCommittedWrites<S extends Source>(
  stock: Stock<S>,
  copy: StoredCopy<S>,
  formsQuorum: (copies: readonly StoredCopy<S>[]) => boolean,
): boolean {
  const ahead = stock.copies.filter((other) => other !== copy && stock.findMissingWrites(copy.latest, [other]));
  if (ahead.length === 0) return false;
  if (!copy.latest || hasNoData(copy.inventory)) return true;
  // An empty server may have acknowledged these writes before it lost its files.
  if (formsQuorum([...ahead, ...stock.copies.filter(({ inventory }) => hasNoData(inventory))])) return true;
  const { timeline, zxid } = copy.latest;
  const hasOtherHistory = ahead.some(({ state }) => state && stock.timelines.areUnrelated(state.timeline, timeline));
  return hasOtherHistory || stock.lineageOf(timeline).wouldLoseWrites(zxid);
}
