/** Finds the data that a restart would lose, or that a quorum has lost. Pure. */
import {
  haveUnrelatedData,
  describeCopy,
  isLoadable,
  logsSince,
  maxZxid,
  rangesOf,
  Stock,
  type Copy,
  type Inventory,
  type LoadableCopy,
  type Source,
} from '../../zookeeper/files/index.js';
import { formatHex, isTransaction } from '../../zookeeper/index.js';

/**
 * Returns why a server would not start with all of its data, or undefined if it would. `applied` is a zxid that the
 * server had reached before its files were read.
 */
export function findRestartLoss({ snapshots, logs }: Inventory, applied: bigint): string | undefined {
  if (snapshots.length === 0 && logs.length === 0) return 'its folders have no snapshot and no transaction log';
  const snapshot = snapshots.findLast(({ isIntact }) => isIntact);
  if (!snapshot) return snapshots.length === 0 ? 'it has no snapshot' : 'none of its snapshots is intact';
  const needed = logsSince(
    logs.map(({ name }) => name),
    snapshot.zxid,
  );
  const inventory = { snapshots: [snapshot], logs: logs.filter(({ name }) => needed.includes(name)) };
  const [copy] = new Stock([{ inventory }]).copies;
  // A log also looks damaged where the server is writing, so only missing transactions count.
  const reached = maxZxid([applied, ...rangesOf(inventory).map(({ last }) => last)].filter(isTransaction));
  if (!copy?.state || copy.state.zxid >= reached) return undefined;
  return `it has reached ${formatHex(reached)}, but its files have ${describeCopy(copy)}`;
}

/**
 * Returns the best copy with acknowledged writes that the serving members do not have, as when two emptied members have
 * formed a quorum. The serving members must be read last. It is normal for a crashed leader to have proposals that a
 * later epoch has dropped, so only a quorum that is behind, or has started from nothing, counts as a loss.
 */
export function findLostHistory<S extends Source>(
  stock: Stock<S>,
  isServing: (copy: Copy<S>) => boolean,
): LoadableCopy<S> | undefined {
  const [served] = stock.findBest(stock.copies.filter(isServing));
  if (!served) return undefined;
  const { state } = served;
  const hasMore = (copy: LoadableCopy<S>): boolean => {
    const missing = stock.findMissingChange(state, copy);
    const hasStartedOver = state.intactUntil === 0n || haveUnrelatedData(state, copy.state);
    return missing !== undefined && (missing > state.zxid || hasStartedOver);
  };
  const others = stock.copies.filter(isLoadable).filter((copy) => !isServing(copy));
  return stock.findBest(others.filter(hasMore))[0];
}
