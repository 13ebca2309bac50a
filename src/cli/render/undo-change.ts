/** Formats the advice on how to undo a change of data or ACLs, and the plan of that undo. */
import { formatStamp } from '../../operations/data/index.js';
import type { ChangeSummary, ChangeUndoPlan } from '../../operations/history/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import type { Owner } from '../../servers/sessions/index.js';
import type { SkippedNode } from '../../znodes/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { formatNodeCount } from '../terminal/node-progress.js';
import { MAX_LISTED, mentionRest, type UndoWarning } from './undo-plan.js';
import { describeSession, type RestoreArguments } from './undo.js';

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

/** Describes a change from the history, and gives the command that undoes it. */
export function suggestChangeUndo(
  { kind, session, first, area, count }: ChangeSummary,
  owner: Owner | undefined,
  fileFlags: readonly string[],
): Suggestion[] {
  const subject = count === 1 ? `in ${area} at` : `in ${area}, with ${formatNodeCount(count)}, starting at`;
  const label = kind === 'acl' ? 'ACLs' : 'data';
  return [
    `${describeSession(session, owner)} made the last change of ${label} ${subject} ${formatStamp(first)}.`,
    advice`  To undo only that change: ${changeUndoCommand({ path: area, fileFlags }, first.zxid)}`,
  ];
}

const changeUndoCommand = ({ path, fileFlags }: RestoreArguments, zxid: bigint): Advice =>
  cmd`zkd znode restore ${path} --changed --before ${formatHex(zxid)} ${fileFlags}`;

export const describeChange = ({ start, writtenCount }: ChangeUndoPlan): string =>
  `${describeSession(start.session, null)} changed ${formatNodeCount(writtenCount)}, starting at ${formatStamp(start)}`;

export function warnAboutSkipped(
  { start, skipped }: ChangeUndoPlan,
  { fileFlags }: RestoreArguments,
): UndoWarning | undefined {
  if (skipped.count === 0) return undefined;
  const describe = ({ path, reason, isNew }: SkippedNode): Suggestion => {
    if (reason === 'unreadable') return `  ${path} cannot be read with your credentials`;
    if (isNew) return advice`  ${path} was ${reason} later. To remove it: ${cmd`zkd znode rm ${path}`}`;
    const revert = cmd`zkd znode restore ${path} --no-recursive --before ${formatHex(start.zxid)} ${fileFlags}`;
    return advice`  ${path} was ${reason} later. To restore it anyway: ${revert}`;
  };
  return {
    text: 'The change is not undone for these znodes:',
    details: [...skipped.listed.slice(0, MAX_LISTED).map(describe), ...mentionRest(skipped.count)],
  };
}
