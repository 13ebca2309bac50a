/** What one session has done in a tree, and the trees that its deletes form. Pure. */
import { parentPath } from '../../../zookeeper/index.js';
import type { TransactionHeader } from '../../../zookeeper/files/index.js';
import type { DeleteBurst } from './clean-up.js';

/** The delete of a persistent znode. */
export interface Delete {
  readonly transaction: TransactionHeader;
  /** The index of the change in its transaction. */
  readonly index: number;
  readonly path: string;
  /** The zxid at which the znode was created, or 0 if that is unknown. */
  readonly createdZxid: bigint;
  /** Whether the deleting session had created the znode. */
  readonly isOwn: boolean;
  readonly burst: DeleteBurst;
  /** Whether the delete is in the period that the user has asked for. */
  readonly isListed: boolean;
}

/** A write of the session, or the release of one of its ephemeral znodes. Both show that it still uses that tree. */
export interface Activity {
  readonly zxid: bigint;
  readonly path: string;
}

export type Step = Delete | Activity;

export const isDelete = (step: Step): step is Delete => 'transaction' in step;

export const zxidOf = (step: Step): bigint => (isDelete(step) ? step.transaction.zxid : step.zxid);

export interface DeletedTree {
  readonly root: Delete;
  count: number;
}

/** Returns the entry of a path, or else that of its nearest ancestor. */
function findEnclosing<Value>(byPath: ReadonlyMap<string, Value>, path: string): Value | undefined {
  for (let current: string | null = path; current !== null; current = parentPath(current)) {
    const value = byPath.get(current);
    if (value !== undefined) return value;
  }
  return undefined;
}

/** Both the deletes and the result are sorted from the latest to the earliest. */
export function groupIntoTrees(deletes: readonly Delete[]): DeletedTree[] {
  const trees = new Map<string, DeletedTree>();
  for (const step of deletes) {
    const tree = findEnclosing(trees, step.path);
    if (tree) tree.count += 1;
    else trees.set(step.path, { root: step, count: 1 });
  }
  return [...trees.values()];
}
