/** Splits a stream of text into lines. `node:readline` does not fit, because it has no limit on a line's length. */
import { splitLines } from '../text/decode-text.js';

export interface LineOptions {
  /** Limits an unfinished line, so that a file without line ends cannot fill the memory. */
  readonly maxLength: number;
  /** Whether to cut a longer line at the limit. Otherwise it is yielded at once, and its rest follows as a line. */
  readonly truncates?: boolean;
  /** Whether a carriage return without a line feed is a part of the line, instead of its end. */
  readonly keepsCarriageReturns?: boolean;
}

/** Yields the complete lines of each chunk together, without their line ends. The last line needs no line end. */
export async function* splitIntoLines(
  chunks: AsyncIterable<string>,
  { maxLength, truncates = false, keepsCarriageReturns = false }: LineOptions,
): AsyncGenerator<string[], void, undefined> {
  const split = keepsCarriageReturns ? (text: string): string[] => text.split(/\r?\n/) : splitLines;
  let unfinished = '';
  let heldReturn = '';
  for await (const chunk of chunks) {
    const text = heldReturn + chunk;
    // A carriage return at the end may be the first half of a Windows line ending.
    heldReturn = text.endsWith('\r') ? '\r' : '';
    const pieces = split(text.slice(0, text.length - heldReturn.length));
    pieces[0] = unfinished + (pieces[0] ?? '');
    const lines = truncates ? pieces.map((line) => line.slice(0, maxLength)) : pieces;
    unfinished = lines.pop() ?? '';
    if (unfinished.length > maxLength) {
      lines.push(unfinished);
      unfinished = '';
    }
    yield lines;
  }
  if (unfinished !== '') yield [unfinished];
}
