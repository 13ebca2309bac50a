/** Detects an edit that breaks JSON. Pure. */
import { messageOf } from '../errors.js';

/**
 * Describes the problem if `before` is a JSON object or array and `after` is not JSON. Other JSON values do not count,
 * because a plain number is valid JSON, too. The description never quotes the text, which may contain secrets.
 */
export function describeBrokenJson(before: string, after: string): string | undefined {
  if (!/^\s*[[{]/.test(before) || findSyntaxError(before) !== undefined) return undefined;
  const message = findSyntaxError(after);
  if (message === undefined) return undefined;
  return `The new text is not valid JSON${describePosition(after, message)}`;
}

function findSyntaxError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Returns the line and column, if V8's message has a position. */
function describePosition(text: string, message: string): string {
  const position = / JSON at position (\d+)/.exec(message)?.[1];
  if (position === undefined) return '';
  const lines = text.slice(0, Number(position)).split('\n');
  return ` (line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1})`;
}
