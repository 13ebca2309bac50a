/** Formats the advice on how to undo a deletion. */
import { formatStamp, type Deletion, type UndoChoice, type UndoPoint } from '../../operations/backup/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import type { Owner } from '../../servers/sessions/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { formatNodeCount } from '../terminal/node-progress.js';
import { describeOwner } from './owner.js';

export interface UndoAdvice {
  readonly notes: readonly Suggestion[];
  /** The command that undoes the deletion. Absent if zkd is not sure which point in time to restore. */
  readonly next?: Advice;
}

export interface UndoContext {
  /** The arguments of `znode restore` that select the tree and the files. */
  readonly path: string;
  readonly fileFlags: readonly string[];
  /** The known clients of the sessions, by session id. */
  readonly owners: ReadonlyMap<string, Owner>;
}

export function renderUndo(choice: UndoChoice, context: UndoContext): UndoAdvice {
  const { deletion, alternatives } = choice;
  const { first, best, count } = deletion;
  if (alternatives.length > 0 || best !== first) return { notes: listAlternatives(choice, context) };
  const summary = describeDeletion(deletion, context);
  const restore = restoreCommand(context, first);
  if (!first.isRestorable)
    return { notes: [summary, 'No snapshot is old enough to undo this deletion; try an older backup.'] };
  if (deletion.mayStartEarlier) return { notes: [summary, advice`To undo the part that is known: ${restore}`] };
  const newerCount = count - first.restoredCount;
  const notes = [summary];
  if (newerCount > 0)
    notes.push(`The restore omits ${formatNodeCount(newerCount)} created after this deletion started.`);
  if (deletion.isFollowedByWrites)
    notes.push(
      'The tree has been written to since the deletion started. The restore lists the values that it would revert, and asks for confirmation.',
    );
  return { notes, next: restore };
}

const restoreCommand = ({ path, fileFlags }: UndoContext, { zxid }: UndoPoint): Advice =>
  cmd`zkd znode restore ${path} --before ${formatHex(zxid)} ${fileFlags}`;

/** Lists the deletions that the user may want to undo, the newest first, each with its restore commands. */
function listAlternatives({ deletion, alternatives, omitted }: UndoChoice, context: UndoContext): Suggestion[] {
  const describeOption = (point: UndoPoint): Suggestion =>
    point.isRestorable
      ? advice`    to restore ${point.restoredCount} of them: ${restoreCommand(context, point)}`
      : `    no snapshot is old enough to go back to ${formatHex(point.zxid)}`;
  const lines: Suggestion[] = [
    'zkd cannot tell which deletion you want to undo. Each command also undoes all later deletions:',
  ];
  const deletions = [...alternatives, deletion].sort((a, b) => Number(b.first.zxid - a.first.zxid));
  for (const candidate of deletions) {
    const points = new Set([candidate.best, candidate.first]);
    lines.push(`  ${describeDeletion(candidate, context)}`, ...Array.from(points, describeOption));
  }
  if (omitted > 0) lines.push(`  Further deletions in this period, not listed: ${omitted}`);
  return lines;
}

function describeDeletion(
  { session, count, first, lastPath, mayStartEarlier }: Deletion,
  { owners }: UndoContext,
): string {
  const deleted = count === 1 ? `${lastPath} at` : `${formatNodeCount(count)}, last ${lastPath}, starting at`;
  const caveat = mayStartEarlier ? ' It may have started earlier, where the logs are missing.' : '';
  const owner = owners.get(formatHex(session));
  const client = owner ? ` of ${describeOwner(owner)}` : '';
  return `Session ${formatHex(session)}${client} deleted ${deleted} ${formatStamp(first)}.${caveat}`;
}
