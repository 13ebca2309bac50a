/** The editor has only line feeds and no byte order mark. These functions convert to that form and back. Pure. */
import { findRuns } from '../diff-rows.js';

const BYTE_ORDER_MARK = '\uFEFF';
const LINE_ENDING = /\r\n?|\n/g;

export const toEditorText = (stored: string): string => stored.replace(/^\uFEFF/, '').replace(LINE_ENDING, '\n');

function findCommonestEnding(endings: readonly string[]): string {
  const count = (ending: string): number => endings.filter((candidate) => candidate === ending).length;
  return ['\n', '\r\n', '\r'].reduce((best, ending) => (count(ending) > count(best) ? ending : best));
}

/** Returns, for each new line, the index of the old line that it keeps or replaces, if there is one. */
function matchLines(oldLines: readonly string[], newLines: readonly string[]): (number | undefined)[] {
  let oldIndex = 0;
  let replaced: number[] = [];
  return findRuns(oldLines, newLines).runs.flatMap(({ kind, items }) => {
    if (kind === 'added') return items.map((_, offset) => replaced[offset]);
    const indexes = items.map((_, offset) => oldIndex + offset);
    oldIndex += items.length;
    replaced = kind === 'removed' ? indexes : [];
    return kind === 'removed' ? [] : indexes;
  });
}

/** Gives an edited text the byte order mark and the line endings of the original. New lines get the commonest one. */
export function toStoredText(edited: string, original: string): string {
  const mark = original.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK : '';
  const endings = original.match(LINE_ENDING) ?? [];
  const commonest = findCommonestEnding(endings);
  if (new Set(endings).size < 2) return mark + edited.replaceAll('\n', commonest);
  const lines = edited.split('\n');
  const oldIndexes = matchLines(toEditorText(original).split('\n'), lines);
  let stored = mark;
  let previousEnding = '';
  for (const [index, line] of lines.slice(0, -1).entries()) {
    const ending = endings[oldIndexes[index] ?? endings.length] ?? commonest;
    // A line feed directly after a carriage return would be read as one ending, and the empty line would be lost.
    previousEnding = previousEnding === '\r' && line === '' && ending === '\n' ? '\r' : ending;
    stored += line + previousEnding;
  }
  return stored + (lines.at(-1) ?? '');
}
