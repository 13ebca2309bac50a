/** Finds the transactions of the deletion that starts at a zxid. */
import { commonAncestor, isWithin } from '../../../znodes/index.js';
import {
  changesOf,
  type LoggedChange,
  type Transaction,
  type TransactionHeader,
} from '../../../zookeeper/files/index.js';
import { findLogStart, readTransactionLogs, type DataSource, type TransactionStamp } from '../../data/index.js';
import { isTransient, RemovalFinder } from '../deletions/removal-finder.js';
import { IDLE_PAUSE_MS, MAX_PAUSE_MS, type Removal } from '../deletions/removal.js';
import { visitSessionRange, type RangeFaults, type SessionRange } from '../session-range.js';

/** Deletes of the same session during or right after the removal, which do not belong to it. */
export interface OtherDeletes extends TransactionStamp {
  readonly count: number;
  /** The common ancestor of their znodes. */
  readonly area: string;
}

export interface SelectedDeletes {
  readonly first: TransactionHeader;
  readonly last: TransactionStamp;
  readonly zxids: ReadonlySet<bigint>;
  readonly others: readonly OtherDeletes[];
}

/** Selects all deletes of a session in a range. Returns undefined if the logs do not have its first transaction. */
export async function selectDeletesInRange(
  source: DataSource,
  root: string,
  range: SessionRange,
  faults: RangeFaults,
): Promise<SelectedDeletes | undefined> {
  const zxids = new Set<bigint>();
  let first: TransactionHeader | undefined;
  let last: TransactionStamp | undefined;
  await visitSessionRange(source, range, faults, (transaction) => {
    const { zxid, timeMs, session, type } = transaction;
    first ??= { zxid, timeMs, session, type };
    const hasDelete = changesOf(transaction).some(
      (change, index, all) => change.type === 'deleted' && isWithin(root, change.path) && !isTransient(all, index),
    );
    if (!hasDelete) return;
    zxids.add(zxid);
    last = { zxid, timeMs };
  });
  return first && { first, last: last ?? first, zxids, others: [] };
}

/** Returns undefined if the logs have no delete at `zxid`. Faults in the logs are left to the replay. */
export async function selectDeletes(
  source: DataSource,
  root: string,
  zxid: bigint,
): Promise<SelectedDeletes | undefined> {
  const selector = new Selector(root, zxid);
  // The earlier part of the log shows what the session usually cleans up.
  const start = await findLogStart(source, { zxid: zxid + 1n });
  for await (const { transactions } of readTransactionLogs(source, start && start.zxid - 1n)) {
    for (const transaction of transactions) selector.add(transaction);
    if (selector.isDone) break;
  }
  return selector.widerRoot === undefined ? selector.finish() : selectDeletes(source, selector.widerRoot, zxid);
}

class Selector {
  isDone = false;
  /** Set if the removal starts outside the tree, so that the user wants only a part of it. */
  widerRoot: string | undefined;
  readonly #finder: RemovalFinder;
  readonly #removals: Removal[] = [];
  #first: TransactionHeader | undefined;

  constructor(
    private readonly root: string,
    private readonly startZxid: bigint,
  ) {
    const onRemoval = (removal: Removal): void => {
      this.#removals.push(removal);
      this.isDone ||= removal.first.transaction.zxid === startZxid;
    };
    this.#finder = new RemovalFinder({ root, startZxid, onRemoval });
  }

  add(transaction: Transaction): void {
    const changes = changesOf(transaction);
    if (transaction.zxid === this.startZxid) this.#start(transaction, changes);
    this.#finder.add(transaction, changes);
  }

  #start({ zxid, timeMs, session, type }: Transaction, changes: readonly LoggedChange[]): void {
    const paths = changes.filter((change) => change.type === 'deleted').map(({ path }) => path);
    this.isDone = !paths.some((path) => isWithin(this.root, path));
    if (!this.isDone) this.#first = { zxid, timeMs, session, type };
    else if (paths.length > 0) this.widerRoot = paths.reduce(commonAncestor, this.root);
  }

  finish(): SelectedDeletes | undefined {
    const first = this.#first;
    if (!first) return undefined;
    this.#finder.finish();
    const startOf = (removal: Removal): TransactionStamp => removal.first.transaction;
    const [removal, ...later] = this.#removals.toSorted((a, b) => Number(startOf(a).zxid - startOf(b).zxid));
    const zxids = new Set([first.zxid]);
    // The first transaction is in no removal if it deletes only ephemeral znodes, or if the servers have made it.
    if (!removal || startOf(removal).timeMs - first.timeMs > MAX_PAUSE_MS)
      return { first, last: first, zxids, others: [] };
    for (const { transaction } of removal.deletes) zxids.add(transaction.zxid);
    const last = removal.last.transaction;
    const others = later.filter((other) => startOf(other).timeMs - last.timeMs <= IDLE_PAUSE_MS);
    return { first, last, zxids, others: others.map(describeOther) };
  }
}

function describeOther({ first, deletes, area }: Removal): OtherDeletes {
  const { zxid, timeMs } = first.transaction;
  return { zxid, timeMs, count: deletes.length, area };
}
