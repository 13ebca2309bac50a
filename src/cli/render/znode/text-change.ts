/** Formats the difference between two texts. */
import { diffArrays } from 'diff';
import type { Style } from '../../terminal/style.js';

/** The time of a comparison grows with the square of its changes. With more, the whole text counts as replaced. */
const MAX_EDIT_LENGTH = 2000;

/** Shows each run of changed lines under its old line number: the old ones with `-`, then the new ones with `+`. */
export function renderTextChange(before: string, after: string, style: Style): string[] {
  const oldLines = before.split('\n');
  const newLines = after.split('\n');
  const changes = diffArrays(oldLines, newLines, { maxEditLength: MAX_EDIT_LENGTH }) ?? [
    { added: false, removed: true, value: oldLines },
    { added: true, removed: false, value: newLines },
  ];
  const rendered: string[] = [];
  let lineNumber = 1;
  let isInRun = false;
  for (const { added, removed, value: lines } of changes) {
    const isChange = added || removed;
    if (isChange && !isInRun) rendered.push(style.faint(`@@ line ${lineNumber}`));
    if (isChange) for (const line of lines) rendered.push(added ? style.good(`+ ${line}`) : style.bad(`- ${line}`));
    if (!added) lineNumber += lines.length;
    isInRun = isChange;
  }
  return rendered;
}
