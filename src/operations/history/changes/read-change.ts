/** Reads what the change that starts at a zxid has written to a tree. */
import { isReserved, relativePath, type WrittenNode } from '../../../znodes/index.js';
import { copyData } from '../../../zookeeper/index.js';
import { OP, toAcl } from '../../../zookeeper/jute/index.js';
import { changesOf, type LoggedChange, type Transaction } from '../../../zookeeper/files/index.js';
import { readTransactionLogs, type DataSource } from '../../data/index.js';
import { isTransient } from '../deletions/removal-finder.js';
import { continuesChange, isInTime, toWrite, type Write } from './group-changes.js';
import { isUndoable } from './latest-changes.js';

interface ChangeRequest {
  /** The root of the tree, as the logs have it. */
  readonly root: string;
  readonly chroot: string;
  readonly zxid: bigint;
  /** Called if the change may continue where the logs are missing. */
  readonly onLoss: (message: string) => void;
}

export interface PastWrites {
  /** It is undefined if the logs do not have the transaction. */
  readonly first: Write | undefined;
  /** The state in which the change has left each znode, by the path relative to the root. */
  readonly nodes: ReadonlyMap<string, WrittenNode>;
}

export async function readChange(source: DataSource, request: ChangeRequest): Promise<PastWrites> {
  const reader = new ChangeReader(request);
  for await (const { fault, transactions } of readTransactionLogs(source, request.zxid - 1n)) {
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

  /** Returns false once the change has ended. */
  add(transaction: Transaction): boolean {
    const last = this.#last;
    if (last ? !isInTime(last, transaction) : transaction.zxid !== this.request.zxid) return false;
    if (last && transaction.session !== last.session) return true;
    const changes = this.#selectChanges(transaction);
    const write = toWrite(transaction, changes);
    if (last && changes.length === 0) return write.type !== OP.close;
    if (last && !continuesChange(last, write)) return false;
    this.first ??= write;
    this.#record(write, changes);
    return write.type === OP.setAcl || write.type === OP.multi;
  }

  #selectChanges(transaction: Transaction): LoggedChange[] {
    const { root, chroot } = this.request;
    return changesOf(transaction).filter(
      ({ path }, index, all) => isUndoable(root, path, chroot) && !isReserved(path, null) && !isTransient(all, index),
    );
  }

  #record(write: Write, changes: readonly LoggedChange[]): void {
    this.#last = write;
    for (const change of changes) {
      const path = relativePath(this.request.root, change.path);
      if (change.type === 'deleted') {
        this.nodes.set(path, { isDeleted: true });
        continue;
      }
      this.nodes.set(path, {
        ...this.nodes.get(path),
        isDeleted: false,
        ...('data' in change && { data: copyData(change.data) }),
        ...('acl' in change && { acl: toAcl(change.acl) }),
      });
    }
  }
}
