/** Plans `znode restore`: reads a tree from snapshots and logs, and compares it with the current tree. */
import { ZkdError } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { absolutePath, isReserved, planRevert, Scratch, type PastTree, type RevertPlan } from '../../znodes/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { FOLDERS } from '../../zookeeper/files/index.js';
import type { LoadRequest } from './load-data.js';
import { readPastTree } from './past-tree.js';
import type { SourceContext } from './sources/engine-locations.js';
import { openData, type HistoryOrigin } from './sources/open-data.js';

interface TreeRestoreRequest extends LoadRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  /** Whether to also remove the znodes that are newer than the restored state. */
  readonly prune: boolean;
}

interface TreeRestoreContext extends SourceContext {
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
  { path, origin, prune, ...loadRequest }: TreeRestoreRequest,
  { session, trackComparison, ...context }: TreeRestoreContext,
): Promise<TreeRestorePlan> {
  if (isReserved(path, session.chroot))
    throw new ZkdError('refused', `Znode "${path}" cannot be restored: ZooKeeper keeps its own data there`);
  const scratch = new Scratch();
  context.defer(() => scratch.close());

  // The source is closed before the comparison, which no longer needs it.
  const past = await withCleanUp(async (defer) => {
    const { source } = await openData(origin, FOLDERS, { ...context, defer });
    const root = absolutePath(session.chroot ?? '/', path);
    return readPastTree(source, root, loadRequest, { ...context, scratch });
  });

  const { onProgress, done } = trackComparison();
  const plan = await planRevert(session, path, past, { prune, scratch, signal: context.signal, onProgress });
  done();
  return { ...plan, zxid: past.zxid, past };
}
