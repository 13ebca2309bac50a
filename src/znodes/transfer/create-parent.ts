/**
 * Creates a missing parent of a tree's root. Like any other znode with children, the parent gets its sequence counter
 * and its final ACL after everything below it has been written.
 */
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { OpenBranches } from './open-branches.js';
import type { MissingParent } from './parents.js';
import { writeTreeNode, type NodeAction, type WriteTreeNodeOptions } from './write-tree-node.js';

interface CreateParentOptions extends Pick<WriteTreeNodeOptions, 'dryRun' | 'planned' | 'signal'> {
  readonly raisesCounters: boolean;
}

export async function createParent(
  session: ZooKeeperSession,
  parent: MissingParent,
  branches: OpenBranches,
  { raisesCounters, ...options }: CreateParentOptions,
): Promise<NodeAction> {
  const { path, acl, nextSequence = 0 } = parent;
  const desired = { data: Buffer.alloc(0), acl, kind: 'persistent', ttlMs: null } as const;
  const branch = branches.enter(path, parent);
  // The parent gets exactly one child, so a counter of 1 needs no additional work.
  const work = raisesCounters && nextSequence > 1 ? 'counter' : 'children';
  const access = branches.accessFor(branch, acl, work, 'above');
  try {
    const action = await writeTreeNode(session, path, desired, { ...options, access, overwrite: false });
    branches.settle(branch, action);
    return action;
  } catch (error) {
    branches.settle(branch, 'failed');
    throw error;
  }
}
