/** Formats the advice on how to undo a deletion. */
import { formatStamp } from '../../../operations/data/index.js';
import { isUnclear, type Deletion, type UndoChoice, type UndoPoint } from '../../../operations/history/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Owner } from '../../../servers/sessions/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';
import { describeOwner } from '../sessions/owner.js';

export interface UndoAdvice {
  readonly notes: readonly Suggestion[];
  /** The command that undoes the deletion. Absent if zkd is not sure which deletion to undo. */
  readonly next?: Advice;
}

/** The arguments of `znode restore` that select the tree and the files. */
export interface RestoreArguments {
  readonly path: string;
  readonly fileFlags: readonly string[];
  /** The end of the range, if the user has chosen one. */
  readonly until?: bigint;
}

export const UNCLEAR_CHOICE = 'zkd cannot tell which deletion you want to undo';

export interface UndoContext extends RestoreArguments {
  /** The known clients of the sessions, by session id. */
  readonly owners: ReadonlyMap<string, Owner | null>;
}

export function renderUndo(choice: UndoChoice, context: UndoContext): UndoAdvice {
  if (isUnclear(choice)) return { notes: [`${UNCLEAR_CHOICE}:`, ...listCandidates(choice, context)] };
  const { deletion } = choice;
  const summary = describeDeletion(deletion, context);
  const restore = undoCommand(context, deletion.first.zxid, ...flagsFor(deletion));
  if (!deletion.first.isRestorable)
    return { notes: [summary, 'No snapshot is old enough to undo this deletion; try an older backup.'] };
  if (deletion.mayStartEarlier || deletion.isInterrupted)
    return { notes: [summary, advice`To undo the part that is known: ${restore}`] };
  return { notes: [summary], next: restore };
}

const flagsFor = ({ isInterrupted }: Deletion): string[] => (isInterrupted ? ['--accept-data-loss'] : []);

export function formatRange(zxid: bigint, until: bigint | undefined): string[] {
  const start = ['--before', formatHex(zxid)];
  return until === undefined ? start : [...start, '--until', formatHex(until)];
}

export const undoCommand = ({ path, fileFlags, until }: RestoreArguments, zxid: bigint, ...flags: string[]): Advice =>
  cmd`zkd znode restore ${path} --deleted ${formatRange(zxid, until)} ${fileFlags} ${flags}`;

/** Lists the deletions that the user may want to undo, the newest first, each with its restore commands. */
export function listCandidates({ deletion, alternatives, omitted }: UndoChoice, context: UndoContext): Suggestion[] {
  const deletions = [...alternatives, deletion].sort((a, b) => Number(b.first.zxid - a.first.zxid));
  const lines = deletions.flatMap((candidate) => [
    `  ${describeDeletion(candidate, context)}`,
    ...describeStarts(candidate, context),
  ]);
  if (omitted === 0) return lines;
  const start = formatHex((deletions.at(-1) ?? deletion).first.zxid);
  const preview = cmd`zkd znode restore ${context.path} --before ${start} --dry-run ${context.fileFlags}`;
  return [
    ...lines,
    `  Other deletions in this period, not listed: ${omitted}`,
    advice`    to preview undoing all of them, together with all later writes: ${preview}`,
  ];
}

/** Returns a command for each point at which the deletion may have started, the most likely one first. */
export function describeStarts(deletion: Deletion, restore: RestoreArguments): Suggestion[] {
  const { starts, first } = deletion;
  return starts.map((point, index) => {
    if (!point.isRestorable) return `    no snapshot is old enough to go back to ${formatHex(point.zxid)}`;
    const command = undoCommand(restore, point.zxid, ...flagsFor(deletion));
    if (starts.length === 1) return advice`    to undo it: ${command}`;
    const part = point.count === first.count ? `all ${point.count}` : `the last ${point.count}`;
    const rank = index === 0 ? ' (most likely)' : '';
    return advice`    to undo ${part}, from ${formatTime(point)}${rank}: ${command}`;
  });
}

const formatTime = ({ timeMs }: UndoPoint): string => new Date(timeMs).toISOString();

export const describeSession = (session: bigint, owner: Owner | null | undefined): string =>
  `Session ${nameSession(session, owner)}`;

/** Returns the id of a session, followed by its client if that is known. */
export const nameSession = (session: bigint, owner: Owner | null | undefined): string =>
  `${formatHex(session)}${owner ? ` of ${describeOwner(owner)}` : ''}`;

function describeDeletion({ session, first, lastPath, mayStartEarlier }: Deletion, { owners }: UndoContext): string {
  const { count } = first;
  const deleted = count === 1 ? lastPath : `${formatNodeCount(count)}, including ${lastPath},`;
  const caveat = mayStartEarlier ? ' It may have started earlier, where the logs are missing.' : '';
  const deleter = describeSession(session, owners.get(formatHex(session)));
  return `${deleter} deleted ${deleted} at ${formatStamp(first)}.${caveat}`;
}
