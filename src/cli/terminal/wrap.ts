/**
 * Wraps lines between words without inserting line breaks. Each row is padded with spaces, so that the terminal itself
 * wraps it at the right place. A command that is copied from the screen therefore stays one line, and cannot run
 * without its last flags.
 */
import { asLine, asMessage, markColourCodes } from './style.js';
import { measureText } from './text-width.js';

/**
 * Matches a word and the spaces before it. Spaces inside shell quotes count as part of the word, because padding there
 * would change the quoted value. So does the space between a number and its unit.
 */
const WORD = /( *)((?:\\\S|(?<!\w)'[^']*'|(?<=\d) (?=(?:ms|s|min|h|[kKMGT]i?B|%)(?!\w))|[^ ])+)/gy;
const DEFAULT_INDENT = 2;

interface Word {
  readonly spaces: number;
  readonly text: string;
  readonly width: number;
}

/** Pads a line so that a terminal of this width breaks only those words that are longer than a row. */
export function wrapLine(line: string, width: number): string {
  // The width of a tab is unknown.
  if (width === Infinity || line.includes('\t')) return line;
  const words = Array.from(line.matchAll(WORD), ([, spaces = '', text = '']) => ({
    spaces: spaces.length,
    text,
    width: measureText(asLine(text)),
  }));
  const indent = findIndent(words, width);
  let wrapped = '';
  let column = 0;
  for (const word of words) {
    let spaces = word.spaces;
    // A word that is longer than a row is broken anyway.
    if (column + spaces + word.width > width && word.width < width) {
      const wordIndent = Math.min(indent, width - word.width);
      spaces = width - column + wordIndent;
    }
    wrapped += ' '.repeat(spaces) + word.text;
    column = ((column + spaces + word.width - 1) % width) + 1;
  }
  return wrapped;
}

/** Returns how many rows the lines take in a terminal of this width. */
export const countRows = (lines: readonly string[], width: number): number =>
  lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(measureText(asLine(line)) / width)), 0);

/** Wraps each line of a message, which is then written through {@link asMessage}. */
export function wrapMessage(text: string, width: number): string {
  const lines = asMessage(text).split('\n');
  return lines.map((line) => wrapLine(markColourCodes(line), width)).join('\n');
}

/**
 * Returns the indent for the wrapped rows of a line. They align with the last table column that starts in the left half
 * of the terminal.
 */
function findIndent(words: readonly Word[], width: number): number {
  let indent = DEFAULT_INDENT;
  let column = 0;
  for (const word of words) {
    column += word.spaces;
    if (word.spaces > 1 && column <= width / 2) indent = column;
    column += word.width;
  }
  return indent;
}
