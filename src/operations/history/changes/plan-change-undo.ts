/** Plans `znode restore --changed`: reverts what one change has written, and nothing else. */
import { ZkdError } from '../../../errors.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { step } from '../../../runtime/step-observer.js';
import { absolutePath, isWithin, planUnwrite, relativePath, type UnwritePlan } from '../../../znodes/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { OP } from '../../../zookeeper/jute/index.js';
import type { LoggedChange, TransactionHeader } from '../../../zookeeper/files/index.js';
import { lossHandler, type HistoryOrigin } from '../../data/index.js';
import { readPastTree, type PastTreeRequest } from '../past-tree.js';
import { readForRestore, type TreeRestoreContext, type TreeRestorePlan } from '../plan-tree-restore.js';
import { readChange, type PastWrites } from './read-change.js';

interface ChangeUndoRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  /** The flags that select the origin in a suggested command. */
  readonly fileFlags?: readonly string[];
  readonly acceptDataLoss: boolean;
  /** The first transaction of the change. */
  readonly zxid: bigint;
  /** If set, the change is all that its session has written up to this zxid. */
  readonly until?: bigint;
}

export interface ChangeUndoPlan extends TreeRestorePlan, UnwritePlan {
  readonly start: TransactionHeader;
  /** The number of znodes that the change has written in the tree. */
  readonly writtenCount: number;
}

/** The plan is valid until the caller's clean-up runs. Rejects with `not-found` if no change starts at the zxid. */
export async function planChangeUndo(request: ChangeUndoRequest, context: TreeRestoreContext): Promise<ChangeUndoPlan> {
  const { path, zxid, until, acceptDataLoss } = request;
  const { session, signal, observer } = context;
  const chroot = session.chroot ?? '/';
  const root = absolutePath(chroot, path);
  const faults = { onLoss: lossHandler(acceptDataLoss, observer), warn: (text: string) => observer.warn(text) };
  const { past, writes, others, scratch } = await readForRestore(request, context, async (source, scratch) => {
    const changeRequest = { ...faults, root, chroot, zxid, until };
    const writes = await step(context, 'read the change', () => readChange(source, changeRequest));
    const others = new OtherWrites(root, writes);
    const pastRequest: PastTreeRequest = {
      before: { text: formatHex(zxid), zxid },
      acceptDataLoss,
      acceptsAnyRoot: until !== undefined || writes.first?.type === OP.setAcl,
      keepsLater: (transaction, change) => others.add(transaction, change),
    };
    const past = await readPastTree(source, root, pastRequest, { ...context, scratch });
    return { past, writes, others, scratch };
  });
  const { first, nodes } = writes;
  if (!first || nodes.size === 0) throw noChangeError(request);
  const { onProgress, done } = context.trackComparison();
  const change = { past, written: nodes, shared: others.paths, reportsParents: until !== undefined };
  const plan = await planUnwrite(session, path, change, { scratch, signal, onProgress });
  done();
  return { ...plan, zxid: past.zxid, past, start: first, writtenCount: nodes.size };
}

/** What other sessions have written to the znodes of a change, before the change has overwritten it. */
class OtherWrites {
  /** The paths are relative to the root. */
  readonly paths = new Set<string>();

  constructor(
    private readonly root: string,
    private readonly writes: PastWrites,
  ) {}

  /** Returns whether this is such a write, so that the undo has to bring it back. */
  add({ zxid, session }: TransactionHeader, { type, path }: LoggedChange): boolean {
    if (session === this.writes.first?.session || !isWithin(this.root, path)) return false;
    const relative = relativePath(this.root, path);
    const written = this.writes.nodes.get(relative);
    if (!written || zxid > written.lastZxid) return false;
    if (zxid > written.firstZxid && type !== 'deleted') this.paths.add(relative);
    return true;
  }
}

function noChangeError({ path, zxid, until, fileFlags = [] }: ChangeUndoRequest): ZkdError {
  const message =
    until === undefined
      ? `No change at or below "${path}" starts at ${formatHex(zxid)}`
      : `The session of ${formatHex(zxid)} changed nothing at or below "${path}" until ${formatHex(until)}`;
  const history = cmd`zkd znode history ${path} --recursive ${fileFlags}`;
  return new ZkdError('not-found', message, {
    suggestions: [advice`To find the zxid of the change: ${history}`],
    details: { path },
  });
}
