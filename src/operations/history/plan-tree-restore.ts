/** Plans `znode restore`: reads a tree from snapshots and logs, and compares it with the current tree. */
import { ZkdError } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { absolutePath, isReserved, planRevert, Scratch, type PastTree, type RevertPlan } from '../../znodes/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { FOLDERS } from '../../zookeeper/files/index.js';
import { openData, type DataSource, type HistoryOrigin, type LoadRequest, type SourceContext } from '../data/index.js';
import { readPastTree } from './past-tree.js';

interface TreeRestoreRequest extends LoadRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  /** Whether to also remove the znodes that are newer than the restored state. */
  readonly prune: boolean;
  readonly isRootOnly: boolean;
}

export interface TreeRestoreContext extends SourceContext {
  readonly session: ZooKeeperSession;
  /** Called when the comparison starts. Returns the callbacks that report its progress. */
  readonly trackComparison: () => { readonly onProgress: (nodes: number) => void; readonly done: () => void };
}

export interface TreeRestorePlan extends RevertPlan {
  /** The last transaction of the state that is restored. */
  readonly zxid: string;
  readonly past: PastTree;
}

/**
 * Returns the changes that restore a tree. Large plans are kept in temporary files, so the plan is valid only until the
 * caller's clean-up runs. Rejects with `refused` for ZooKeeper's own znodes.
 */
export async function planTreeRestore(
  request: TreeRestoreRequest,
  context: TreeRestoreContext,
): Promise<TreeRestorePlan> {
  const { path, prune, isRootOnly } = request;
  const { session, signal } = context;
  const root = absolutePath(session.chroot ?? '/', path);
  const { past, scratch } = await readForRestore(request, context, async (source, scratch) => {
    const past = await readPastTree(source, root, request, { ...context, scratch });
    return { past, scratch };
  });
  const { onProgress, done } = context.trackComparison();
  const plan = await planRevert(session, path, past, { prune, isRootOnly, scratch, signal, onProgress });
  done();
  return { ...plan, zxid: past.zxid, past };
}

/** Throws `refused` for ZooKeeper's own znodes. */
export function checkRestorable(path: string, chroot: string | null): void {
  if (isReserved(path, { chroot }))
    throw new ZkdError('refused', `Znode "${path}" cannot be restored: ZooKeeper keeps its own data there`);
}

/** Opens the files for `read`, and closes them afterwards. The scratch stays open until the caller's clean-up runs. */
export async function readForRestore<Result>(
  { path, origin }: Pick<TreeRestoreRequest, 'path' | 'origin'>,
  context: TreeRestoreContext,
  read: (source: DataSource, scratch: Scratch) => Promise<Result>,
): Promise<Result> {
  checkRestorable(path, context.session.chroot);
  const scratch = new Scratch();
  context.defer(() => scratch.close());
  return withCleanUp(async (defer) => {
    const { source } = await openData(origin, FOLDERS, { ...context, defer });
    return read(source, scratch);
  });
}
