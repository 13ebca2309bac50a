/** Plans `znode restore --deleted`: finds a deletion in the logs, and creates exactly its znodes again. */
import { ZkdError } from '../../../errors.js';
import { step } from '../../../runtime/step-observer.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { absolutePath, planUndelete, type UndeletePlan } from '../../../znodes/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { chooseUndo, type UndoChoice } from '../deletions/choose-undo.js';
import {
  compareToPoint,
  withProgress,
  type DataSource,
  type HistoryOrigin,
  type LogFault,
  type ReadContext,
} from '../../data/index.js';
import { History, type HistoryRequest } from '../history.js';
import { readForRestore, type TreeRestoreContext, type TreeRestorePlan } from '../plan-tree-restore.js';
import type { DeletionStart } from './deletion-replay.js';
import { readDeletion, type PastDeletion } from './read-deletion.js';

interface UndoRequest {
  /** The root of the tree, relative to the chroot of the session. */
  readonly path: string;
  readonly origin: HistoryOrigin;
  /** The flags that select the origin in a suggested command. */
  readonly fileFlags?: readonly string[];
  readonly acceptDataLoss: boolean;
  /** Returns the zxid at which the deletion starts. */
  readonly findStart: (source: DataSource) => Promise<bigint>;
  /** If set, the deletion is all that its session has deleted up to this zxid. */
  readonly until?: bigint;
}

export interface UndoPlan extends TreeRestorePlan, UndeletePlan {
  readonly past: PastDeletion;
  readonly start: DeletionStart;
}

/** The plan is valid until the caller's clean-up runs. Rejects with `not-found` if there is nothing to bring back. */
export async function planUndo(request: UndoRequest, context: TreeRestoreContext): Promise<UndoPlan> {
  const { path, until, acceptDataLoss, findStart } = request;
  const { session, signal } = context;
  const root = absolutePath(session.chroot ?? '/', path);
  const { past, start, scratch } = await readForRestore(request, context, async (source, scratch) => {
    const zxid = await findStart(source);
    const past = await readDeletion(source, { root, zxid, until, acceptDataLoss }, { ...context, scratch });
    if (!past.start || past.summary.nodeCount === 0) throw nothingDeletedError(request, zxid, past);
    return { past, start: past.start, scratch };
  });
  const { onProgress, done } = context.trackComparison();
  const plan = await planUndelete(session, path, past, { scratch, signal, onProgress });
  done();
  return { ...plan, zxid: past.zxid, past, start };
}

function explainNoDeletion({ path, until }: UndoRequest, zxid: bigint, { ephemeralCount }: PastDeletion): string {
  if (ephemeralCount > 0)
    return `The deletion at ${formatHex(zxid)} removed only ephemeral znodes from "${path}", which cannot be restored`;
  if (until === undefined) return `No deletion at or below "${path}" starts at ${formatHex(zxid)}`;
  return `The session of ${formatHex(zxid)} deleted nothing at or below "${path}" until ${formatHex(until)}`;
}

function nothingDeletedError(request: UndoRequest, zxid: bigint, past: PastDeletion): ZkdError {
  const { path, fileFlags = [] } = request;
  const history = cmd`zkd znode history ${path} --recursive ${fileFlags}`;
  return new ZkdError('not-found', explainNoDeletion(request, zxid, past), {
    suggestions: [advice`To find the zxid of the first delete: ${history}`],
    details: { path },
  });
}

/** Chooses a deletion as `znode history` does. Warns about the parts of the period that the logs do not show. */
export function findDeletion(
  source: DataSource,
  request: Pick<HistoryRequest, 'path' | 'chroot' | 'since'>,
  context: ReadContext,
): Promise<UndoChoice | undefined> {
  const { observer, signal } = context;
  const stepName = 'find the deletion';
  return step(context, stepName, async () => {
    const history = new History({ ...request, recursive: true });
    const trackedSource = withProgress(source, signal, (note) => observer.update(stepName, note));
    const faults = new Set<LogFault['kind']>();
    const reading = history.read(trackedSource, ({ kind, message }) => {
      faults.add(kind);
      observer.warn(kind === 'loss' ? `The history is incomplete: ${message}` : message);
    });
    while (!(await reading.next()).done);
    const choice = chooseUndo(history.deletions);
    if (!choice && faults.has('loss'))
      throw new ZkdError('refused', 'The intact logs show no deletion, but it may be among the missing changes', {
        suggestions: ['Use the files of another server, or restore the tree from a backup without --deleted'],
      });
    if (!choice && history.startsBeforeLogs)
      observer.warn('The logs start after --since, so they may miss the deletion');
    if (choice?.deletion.mayStartEarlier)
      observer.warn('The deletion may have started earlier, where the logs are missing');
    if (choice && request.since && compareToPoint(choice.deletion.starts[0], request.since) < 0)
      observer.warn('The deletion started before --since. To undo only its later part, pass a zxid as --before');
    return choice;
  });
}
