/** Formats the advice on how to undo a deletion. */
import { formatStamp, type Deletion, type UndoChoice, type UndoPoint } from '../../backup/index.js';
import { advice, cmd, type Advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatHex } from '../../zookeeper/index.js';
import { formatNodeCount } from '../terminal/node-progress.js';

export interface UndoAdvice {
  readonly notes: readonly Suggestion[];
  /** The command that undoes the deletion. Absent if zkd is not sure which point in time to restore. */
  readonly next?: Advice;
}

export function renderUndo(choice: UndoChoice, path: string): UndoAdvice {
  const { deletion, alternatives } = choice;
  const { first, best, count } = deletion;
  if (alternatives.length > 0 || best !== first) return { notes: listAlternatives(choice, path) };
  const summary = describeDeletion(deletion);
  const restore = restoreCommand(path, first);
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

const restoreCommand = (path: string, { zxid }: UndoPoint): Advice =>
  cmd`zkd znode restore ${path} --before ${formatHex(zxid)}`;

/** Lists the deletions that the user may want to undo, the newest first, each with its restore commands. */
function listAlternatives({ deletion, alternatives, omitted }: UndoChoice, path: string): Suggestion[] {
  const describeOption = (point: UndoPoint): Suggestion =>
    point.isRestorable
      ? advice`    to restore ${point.restoredCount} of them: ${restoreCommand(path, point)}`
      : `    no snapshot is old enough to go back to ${formatHex(point.zxid)}`;
  const lines: Suggestion[] = [
    'zkd cannot tell which deletion you want to undo. Each command also undoes all later deletions:',
  ];
  const deletions = [...alternatives, deletion].sort((a, b) => Number(b.first.zxid - a.first.zxid));
  for (const candidate of deletions) {
    const points = new Set([candidate.best, candidate.first]);
    lines.push(`  ${describeDeletion(candidate)}`, ...Array.from(points, describeOption));
  }
  if (omitted > 0) lines.push(`  Further deletions in this period, not listed: ${omitted}`);
  return lines;
}

function describeDeletion({ session, count, first, lastPath, mayStartEarlier }: Deletion): string {
  const deleted = count === 1 ? `${lastPath} at` : `${formatNodeCount(count)}, last ${lastPath}, starting at`;
  const caveat = mayStartEarlier ? ' It may have started earlier, where the logs are missing.' : '';
  return `Session ${formatHex(session)} deleted ${deleted} ${formatStamp(first)}.${caveat}`;
}
