/** Formats the advice on how to undo a change of data or ACLs, and the plan of that undo. */
import { formatStamp } from '../../../operations/data/index.js';
import type { ChangeSummary, ChangeUndoPlan, RunSummary } from '../../../operations/history/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { SkippedNode } from '../../../znodes/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';
import { MAX_LISTED, mentionRest, type UndoWarning } from './undo-plan.js';
import { describeSession, formatRange, type RestoreArguments, type UndoContext } from './undo.js';

export interface ChangeDocument {
  readonly zxid: string;
  readonly time: string;
  readonly session: string;
  /** The number of znodes that the change has written. */
  readonly count: number;
  readonly skipped: readonly SkippedNode[];
  readonly skippedCount: number;
}

export const changeDocument = ({ start, writtenCount, skipped }: ChangeUndoPlan): ChangeDocument => ({
  zxid: formatHex(start.zxid),
  time: new Date(start.timeMs).toISOString(),
  session: formatHex(start.session),
  count: writtenCount,
  skipped: skipped.listed,
  skippedCount: skipped.count,
});

/** Describes a change from the history, and gives the command that undoes it. The context has the change's area. */
export function suggestChangeUndo({ kind, session, first, count }: ChangeSummary, context: UndoContext): Suggestion[] {
  const { path, owners } = context;
  const writer = describeSession(session, owners.get(formatHex(session)));
  const subject = count === 1 ? `in ${path} at` : `in ${path}, with ${formatNodeCount(count)}, starting at`;
  const label = kind === 'acl' ? 'ACLs' : 'data';
  return [
    `${writer} made the last change of ${label} ${subject} ${formatStamp(first)}.`,
    advice`  To undo only that change: ${changeUndoCommand(context, first.zxid)}`,
  ];
}

/** Like {@link suggestChangeUndo}, for the writes that a session has made in a row. */
export function suggestRunUndo({ session, first, last, count }: RunSummary, context: UndoContext): Suggestion[] {
  const writer = describeSession(session, context.owners.get(formatHex(session)));
  return [
    `${writer} made ${count} writes in a row in ${context.path}, starting at ${formatStamp(first)}.`,
    advice`  To undo all of them: ${changeUndoCommand({ ...context, until: last.zxid }, first.zxid)}`,
  ];
}

const changeUndoCommand = ({ path, fileFlags, until }: RestoreArguments, zxid: bigint): Advice =>
  cmd`zkd znode restore ${path} --changed ${formatRange(zxid, until)} ${fileFlags}`;

export const describeChange = ({ start, writtenCount }: ChangeUndoPlan): string =>
  `${describeSession(start.session, null)} changed ${formatNodeCount(writtenCount)}, starting at ${formatStamp(start)}`;

export function warnAboutSkipped(
  { skipped }: ChangeUndoPlan,
  { fileFlags }: RestoreArguments,
): UndoWarning | undefined {
  if (skipped.count === 0) return undefined;
  const describe = ({ path, reason, isNew, isEphemeral, changedAt }: SkippedNode): Suggestion => {
    if (reason === 'unreadable') return `  ${path} cannot be read with your credentials`;
    if (reason === 'has-children') return `  ${path} stays with its data, because it has children that are kept`;
    if (isNew) return advice`  ${path} was ${reason} later. To remove it: ${cmd`zkd znode rm ${path}`}`;
    if (isEphemeral) return `  ${path} is ephemeral, and its ACL was changed later`;
    const revert = cmd`zkd znode restore ${path} --no-recursive --before ${changedAt} ${fileFlags}`;
    return advice`  ${path} was ${reason} later. To restore it anyway: ${revert}`;
  };
  return {
    text: 'The change is not undone for these znodes:',
    details: [...skipped.listed.slice(0, MAX_LISTED).map(describe), ...mentionRest(skipped.count)],
  };
}
