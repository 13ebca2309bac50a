/** Compares the source of a move with its copy. */
import { hasReason } from '../../errors.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { pairByPath } from '../transfer/pair-by-path.js';
import { isDenied, readTree } from '../transfer/read-tree.js';
import type { TreeRecord } from '../transfer/record-format.js';
import { differingFields } from '../transfer/same-node.js';
import { finalAclOf } from '../transfer/temporary-acl.js';
import { absolutePath } from '../tree/tree-path.js';
import type { MovePaths } from './marker.js';

export interface Mismatch {
  /** The path in the source. */
  readonly path: string;
  /** `missing`: only the source has the znode. `extra`: only the copy has it. */
  readonly kind: 'missing' | 'extra' | 'different';
}

/** Yields the znodes whose data or ACL is not known to be the same in both trees. The copy need not exist. */
export async function* findMismatches(
  session: ZooKeeperSession,
  { from, to }: MovePaths,
  signal: AbortSignal,
): AsyncGenerator<Mismatch, void, undefined> {
  const pairs = pairByPath(readComparable(session, from, signal), readComparable(session, to, signal));
  for await (const { path: relative, left, right } of pairs) {
    const path = absolutePath(from, relative);
    if (!right) yield { path, kind: 'missing' };
    else if (!left) yield { path, kind: 'extra' };
    else if (!isSame(left, right)) yield { path, kind: 'different' };
  }
}

function isSame(source: TreeRecord, copy: TreeRecord): boolean {
  return !isDenied(source) && !isDenied(copy) && differingFields(source, copy).length === 0;
}

/** Reads a tree without the temporary ACL entries of an unfinished copy. A missing tree is empty. */
async function* readComparable(
  session: ZooKeeperSession,
  root: string,
  signal: AbortSignal,
): AsyncGenerator<TreeRecord, void, undefined> {
  try {
    for await (const record of readTree(session, root, { ephemerals: true, signal }))
      yield { ...record, acl: record.acl && finalAclOf(record.acl) };
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
  }
}
