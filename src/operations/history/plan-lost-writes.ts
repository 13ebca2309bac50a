/** Plans `znode restore --lost-writes`: repeats what transaction logs have changed since their snapshot. */
import { ZkdError } from '../../errors.js';
import { manualPage } from '../../runtime/manual.js';
import { absolutePath, planLostWrites, type LostWritesPlan } from '../../znodes/index.js';
import { haveOneHistory, type HistoryOrigin } from '../data/index.js';
import { readLoggedTrees } from './past-tree.js';
import { readForRestore, type TreeRestoreContext, type TreeRestorePlan } from './plan-tree-restore.js';

interface LostWritesRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  readonly acceptDataLoss: boolean;
}

/** The plan is valid until the caller's clean-up runs. Rejects with `refused` if the logs have another snapshot. */
export async function planLostWritesRestore(
  request: LostWritesRequest,
  context: TreeRestoreContext,
): Promise<TreeRestorePlan & LostWritesPlan> {
  const { path, acceptDataLoss } = request;
  const { session, signal } = context;
  const root = absolutePath(session.chroot ?? '/', path);
  const { trees, scratch } = await readForRestore(request, context, async (source, scratch) => {
    const trees = await readLoggedTrees(source, root, { acceptDataLoss }, { ...context, scratch });
    if (!(await haveOneHistory(source, trees.state))) throw otherHistoryError();
    return { trees, scratch };
  });
  const { onProgress, done } = context.trackComparison();
  const plan = await planLostWrites(session, path, trees, { scratch, signal, onProgress });
  done();
  return { ...plan, zxid: trees.logged.zxid, past: trees.logged };
}

const otherHistoryError = (): ZkdError =>
  new ZkdError(
    'refused',
    'The transaction logs do not continue this snapshot, so they may be those of another server',
    {
      suggestions: [
        `If they are yours, pass an older snapshot: see "Restore lost transaction logs" in ${manualPage('backup.md')}`,
      ],
    },
  );
