/** Recognises keys and values that were saved in an encoding that zkd does not read. Pure. */
import { ZkdError } from '../../errors.js';

export const REPLACEMENT_CHARACTER = '\uFFFD';

export const NOT_UTF8_PROBLEM = 'this is not valid UTF-8, or has U+FFFD: save the file as UTF-8';
export const ZERO_BYTE_PROBLEM = 'this has a zero byte: the file is binary, or UTF-16 without a byte order mark';

/** Returns the problem of a key or a value that was saved in another encoding. It never quotes the text. */
export function findEncodingProblem(text: string): string | undefined {
  if (text.includes('\0')) return ZERO_BYTE_PROBLEM;
  return text.includes(REPLACEMENT_CHARACTER) ? NOT_UTF8_PROBLEM : undefined;
}

/** Escapes U+FFFD in double-quoted strings, so that a file that zkd writes does not look damaged. */
export const escapeReplacementCharacters = (text: string): string =>
  text.replaceAll(REPLACEMENT_CHARACTER, String.raw`\ufffd`);

/** Throws `usage` if a key or a value in this line of a file was saved in another encoding. */
export function checkEncoding(text: string, file: string, line: number): void {
  const problem = findEncodingProblem(text);
  if (problem)
    throw new ZkdError('usage', `File ${JSON.stringify(file)}, line ${line}: ${problem}`, { details: { file } });
}
