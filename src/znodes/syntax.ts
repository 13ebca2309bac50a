/** Detects an edit that leaves invalid text. No description quotes the text, which may contain secrets. */
import { messageOf } from '../errors.js';
import { detectLanguage } from '../runtime/text/languages.js';
import { nodeName } from '../zookeeper/index.js';

/** Describes the problem if the new text is not valid in the language of the znode. */
export async function describeInvalidText(path: string, before: string, after: string): Promise<string | undefined> {
  const language = detectLanguage(nodeName(path), before || after);
  if (language === 'Plain text') return undefined;
  const { findSyntaxProblem } = await import('../runtime/text/validate-syntax.js');
  // As in the web UI, a byte order mark is not a part of the text.
  const text = after.replace(/^\uFEFF/, '');
  const problem = findSyntaxProblem(text, language);
  if (!problem) return undefined;
  const offset = language === 'JSON' ? offsetOf(findSyntaxError(text) ?? '') : problem.offset;
  return `The new text is not valid ${language}${describePosition(text, offset)}`;
}

/**
 * Describes the problem if `before` is a JSON object or array and `after` is not JSON. Other JSON values do not count,
 * because a plain number is valid JSON, too.
 */
export function describeBrokenJson(before: string, after: string): string | undefined {
  if (!/^\s*[[{]/.test(before) || findSyntaxError(before) !== undefined) return undefined;
  const message = findSyntaxError(after);
  if (message === undefined) return undefined;
  return `The new text is not valid JSON${describePosition(after, offsetOf(message))}`;
}

function findSyntaxError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

/** Returns the position in a message of V8, if it has one. */
function offsetOf(message: string): number | undefined {
  const position = / JSON at position (\d+)/.exec(message)?.[1];
  return position === undefined ? undefined : Number(position);
}

function describePosition(text: string, offset: number | undefined): string {
  if (offset === undefined) return '';
  const lines = text.slice(0, offset).split('\n');
  return ` (line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1})`;
}
