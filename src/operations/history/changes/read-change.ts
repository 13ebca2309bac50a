/** Reads what the change that starts at a zxid has written to a tree. */
import { isReserved, relativePath, type WrittenNode } from '../../../znodes/index.js';
import { copyData } from '../../../zookeeper/index.js';
import { OP, toAcl } from '../../../zookeeper/jute/index.js';
import {
  changesOf,
  type LoggedChange,
  type Transaction,
  type TransactionHeader,
} from '../../../zookeeper/files/index.js';
import { readTransactionLogs, type DataSource } from '../../data/index.js';
import { isTransient } from '../deletions/removal-finder.js';
import { visitSessionRange, type RangeFaults } from '../session-range.js';
import { continuesChange, isInTime, toWrite, type Write } from './group-changes.js';
import { isUndoable } from './latest-changes.js';

/** `onLoss` is also called if the change may continue where the logs are missing. */
interface ChangeRequest extends RangeFaults {
  /** The root of the tree, as the logs have it. */
  readonly root: string;
  readonly chroot: string;
  readonly zxid: bigint;
  /** If set, the change is all that its session has written up to this zxid. */
  readonly until?: bigint;
}

export interface PastWrites {
  /** It is undefined if the logs do not have the transaction. */
  readonly first: TransactionHeader | undefined;
  /** The state in which the change has left each znode, by the path relative to the root. */
  readonly nodes: ReadonlyMap<string, WrittenNode>;
}

export async function readChange(source: DataSource, request: ChangeRequest): Promise<PastWrites> {
  const { zxid, until } = request;
  const reader = new ChangeReader(request);
  if (until !== undefined) {
    await visitSessionRange(source, { zxid, until }, request, (transaction) => reader.include(transaction));
    return reader;
  }
  for await (const { fault, transactions } of readTransactionLogs(source, zxid - 1n)) {
    if (fault?.kind === 'loss') request.onLoss(`${fault.message}. The change may continue there`);
    for (const transaction of transactions) if (!reader.add(transaction)) return reader;
  }
  return reader;
}

class ChangeReader implements PastWrites {
  first: Write | undefined;
  readonly nodes = new Map<string, WrittenNode>();
  #last: Write | undefined;

  constructor(private readonly request: ChangeRequest) {}

  /** Adds a transaction if it continues the change. Returns false once the change has ended. */
  add(transaction: Transaction): boolean {
    const last = this.#last;
    if (last ? !isInTime(last, transaction) : transaction.zxid !== this.request.zxid) return false;
    if (last && transaction.session !== last.session) return true;
    const changes = this.#selectChanges(transaction);
    const write = toWrite(transaction, changes);
    if (last && changes.length === 0) return write.type !== OP.close;
    if (last && !continuesChange(last, write)) return false;
    this.#record(write, changes);
    return write.type === OP.setAcl || write.type === OP.multi;
  }

  /** Adds a transaction that is known to belong to the change. */
  include(transaction: Transaction): void {
    const changes = this.#selectChanges(transaction);
    this.#record(toWrite(transaction, changes), changes);
  }

  #selectChanges(transaction: Transaction): LoggedChange[] {
    const { root, chroot } = this.request;
    return changesOf(transaction).filter(
      ({ path }, index, all) => isUndoable(root, path, chroot) && !isReserved(path) && !isTransient(all, index),
    );
  }

  #record(write: Write, changes: readonly LoggedChange[]): void {
    this.first ??= write;
    this.#last = write;
    for (const change of changes) {
      const path = relativePath(this.request.root, change.path);
      const earlier = this.nodes.get(path);
      const zxids = { firstZxid: earlier?.firstZxid ?? write.zxid, lastZxid: write.zxid };
      if (change.type === 'deleted') {
        this.nodes.set(path, { ...zxids, isDeleted: true });
        continue;
      }
      this.nodes.set(path, {
        ...earlier,
        ...zxids,
        isDeleted: false,
        ...('data' in change && { data: copyData(change.data) }),
        ...('acl' in change && { acl: toAcl(change.acl) }),
      });
    }
  }
}
