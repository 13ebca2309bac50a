/** Plans `znode restore --changed`: reverts what one change has written, and nothing else. */
import { ZkdError } from '../../../errors.js';
import { step } from '../../../runtime/step-observer.js';
import { absolutePath, planUnwrite, type UnwritePlan } from '../../../znodes/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import type { TransactionHeader } from '../../../zookeeper/files/index.js';
import { lossHandler, type HistoryOrigin } from '../../data/index.js';
import { readPastTree } from '../past-tree.js';
import { readForRestore, type TreeRestoreContext, type TreeRestorePlan } from '../plan-tree-restore.js';
import { readChange } from './read-change.js';

interface ChangeUndoRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  readonly acceptDataLoss: boolean;
  /** The first transaction of the change. */
  readonly zxid: bigint;
}

export interface ChangeUndoPlan extends TreeRestorePlan, UnwritePlan {
  readonly start: TransactionHeader;
  /** The number of znodes that the change has written in the tree. */
  readonly writtenCount: number;
}

/** The plan is valid until the caller's clean-up runs. Rejects with `not-found` if no change starts at the zxid. */
export async function planChangeUndo(request: ChangeUndoRequest, context: TreeRestoreContext): Promise<ChangeUndoPlan> {
  const { path, zxid, acceptDataLoss } = request;
  const { session, signal, observer } = context;
  const chroot = session.chroot ?? '/';
  const root = absolutePath(chroot, path);
  const { past, first, nodes, scratch } = await readForRestore(request, context, async (source, scratch) => {
    const before = { text: formatHex(zxid), zxid };
    const past = await readPastTree(source, root, { before, acceptDataLoss }, { ...context, scratch });
    const onLoss = lossHandler(acceptDataLoss, observer);
    const writes = await step(context, 'read the change', () => readChange(source, { root, chroot, zxid, onLoss }));
    return { past, first: writes.first, nodes: writes.nodes, scratch };
  });
  if (!first || nodes.size === 0)
    throw new ZkdError('not-found', `No change at or below "${path}" starts at ${formatHex(zxid)}`, {
      suggestions: ['Use "znode history --recursive" with the same files to find the zxid of the change'],
      details: { path },
    });
  const { onProgress, done } = context.trackComparison();
  const plan = await planUnwrite(session, path, { past, written: nodes }, { scratch, signal, onProgress });
  done();
  return { ...plan, zxid: past.zxid, past, start: first, writtenCount: nodes.size };
}
