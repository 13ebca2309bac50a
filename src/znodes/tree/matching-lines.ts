/** Finds the lines of a znode's data in which a pattern matches. Pure. */
import { isUtf8 } from 'node:buffer';
import { excerptOf } from '../../runtime/text/excerpt.js';

export interface MatchingLine {
  /** The number of the line, from 1. */
  readonly number: number;
  /** The line. Of a long line, only the part around the first match, with "…" at the cuts. */
  readonly text: string;
}

export interface MatchingLines {
  /** The lines in which a match starts. The list is empty for binary data. */
  readonly lines: readonly MatchingLine[];
  /** Whether more lines match than are listed. */
  readonly hasMoreLines: boolean;
  readonly isBinary: boolean;
}

const MAX_LINES = 1000;
const MAX_LINE_LENGTH = 200;
const CHARACTERS_BEFORE_MATCH = 60;

/** Returns the matching lines. The pattern is applied to the whole data, so a match may span lines. */
export function findMatchingLines(data: Buffer, pattern: RegExp): MatchingLines {
  if (!isUtf8(data) || data.includes(0)) return { lines: [], hasMoreLines: false, isBinary: true };
  const text = data.toString();
  const search = new RegExp(pattern.source, `${pattern.flags}g`);
  const lines: MatchingLine[] = [];
  let line = firstLineOf(text);
  for (let match = search.exec(text); match; match = search.exec(text)) {
    if (lines.length === MAX_LINES) return { lines, hasMoreLines: true, isBinary: false };
    while (line.end < match.index && !isLastLine(text, line)) line = lineAfter(text, line);
    const content = text.slice(line.start, line.end).replace(/\r$/, '');
    const excerptStart = match.index - line.start - CHARACTERS_BEFORE_MATCH;
    lines.push({ number: line.number, text: excerptOf(content, MAX_LINE_LENGTH, excerptStart) });
    if (isLastLine(text, line)) break;
    search.lastIndex = line.end + 1;
  }
  return { lines, hasMoreLines: false, isBinary: false };
}

interface LinePosition {
  readonly number: number;
  readonly start: number;
  /** The index of the line break, or the length of the text. */
  readonly end: number;
}

const firstLineOf = (text: string): LinePosition => lineAfter(text, { number: 0, start: 0, end: -1 });
const isLastLine = (text: string, { end }: LinePosition): boolean => end >= text.length - 1;

function lineAfter(text: string, previous: LinePosition): LinePosition {
  const start = previous.end + 1;
  const lineBreak = text.indexOf('\n', start);
  return { number: previous.number + 1, start, end: lineBreak === -1 ? text.length : lineBreak };
}
