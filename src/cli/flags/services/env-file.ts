/** Reads the file of `--env-from`. Messages never quote a line, which may be part of a secret with several lines. */
import { ZkdError } from '../../../errors.js';
import { readFileAtMost } from '../../../runtime/streams/read-at-most.js';
import { decodeText, splitLines } from '../../../runtime/text/decode-text.js';
import { checkEncoding } from '../../../runtime/text/encoding-problems.js';
import { formatList } from '../../../runtime/text/plural.js';

const USUAL_NAME = /^([A-Z_][A-Z\d_]*|[a-z_][a-z\d_]*)$/;
const HEXADECIMAL = /^[\da-f]+$/i;
/** Base64 has groups of four characters, and the unused bits before its padding are 0. */
const PADDED_END = /^((?:[\w+/-]{4})*(?:[\w+/-][AQgw]==|[\w+/-]{2}[AEIMQUYcgkosw048]=))[\s"',;]*$/;
/** The widths at which Ruby and xxd, OpenSSL, and base64 wrap their output. */
const WRAP_WIDTHS = [60, 64, 76];
const MIN_WRAP_WIDTH = 16;

export interface VariableContext {
  /** zkd's own environment, which has the value of a name that stands alone. */
  readonly env: NodeJS.ProcessEnv;
  readonly warn: (warning: string) => void;
}

/**
 * Returns the entries of a file, which it reads as docker does: each line is a variable, quotes are part of the value,
 * `#` starts a comment only at the start of a line, and a name without a value is skipped unless it is set. Rejects
 * with `usage` if a line looks like the rest of a wrapped value, which docker would cut.
 */
export async function readEnvFile(path: string, { env, warn }: VariableContext): Promise<string[]> {
  const file = JSON.stringify(path);
  const bytes = await readFileAtMost(path, { label: 'The variables', maxKilobytes: 1024 });
  const lines = splitLines(decodeText(bytes)).map((line) => line.trimStart());
  const entries: string[] = [];
  const skippedNumbers: string[] = [];
  for (const [index, line] of lines.entries()) {
    if (isIgnored(line)) continue;
    checkEncoding(line, path, index + 1);
    if (!/^[^\s=]+(=|$)/.test(line))
      throw new ZkdError('usage', `Line ${index + 1} of ${file} is not valid: use NAME=VALUE, with no spaces in NAME`);
    const isPassed = line.includes('=') || Object.hasOwn(env, line);
    const previous = lines[index - 1] ?? '';
    const isContinuation = isPassed ? endsBase64(line, previous) : continuesValue(line, previous);
    if (isContinuation && !isIgnored(previous)) throw wrappedValueError(index + 1, file);
    if (isPassed) entries.push(line);
    else skippedNumbers.push(String(index + 1));
  }
  if (skippedNumbers.length > 0) {
    const noun = skippedNumbers.length === 1 ? 'line' : 'lines';
    const place = `${noun} ${formatList(skippedNumbers, 'and')} of ${file}`;
    warn(`Skipped ${place}: a name without a value is passed on only if it is set in this environment`);
  }
  return entries;
}

const isIgnored = (line: string): boolean => line === '' || line.startsWith('#');

/** Returns the characters of base64 with which a line ends. */
const findFinalBase64 = (line: string): string =>
  line
    .trimEnd()
    .split(/[^\w+/-]/)
    .at(-1) ?? '';

/** Checks whether a line without "=" looks like a part of the previous value, and not like the name of a variable. */
function continuesValue(line: string, previous: string): boolean {
  if (!USUAL_NAME.test(line)) return true;
  const start = findFinalBase64(previous);
  const isOtherAlphabet = HEXADECIMAL.test(start) && !HEXADECIMAL.test(line);
  return !line.includes('_') && start.length >= Math.min(...WRAP_WIDTHS) && !isOtherAlphabet;
}

/** Checks whether a line looks like the padded end of a base64 value, which would become the name of a variable. */
function endsBase64(line: string, previous: string): boolean {
  const text = PADDED_END.exec(line)?.[1];
  if (text === undefined) return false;
  const start = findFinalBase64(previous);
  const name = text.slice(0, -1);
  if (!USUAL_NAME.test(name)) return start.length >= MIN_WRAP_WIDTH;
  // A line such as `KEY=` is more often a variable with an empty value, so it takes more evidence.
  return !name.includes('_') && WRAP_WIDTHS.includes(start.length) && !HEXADECIMAL.test(start);
}

function wrappedValueError(lineNumber: number, file: string): ZkdError {
  return new ZkdError('usage', `Line ${lineNumber} of ${file} looks like a part of a value with several lines`, {
    suggestions: [
      'Write each value on a single line',
      'If the line is a variable of its own, insert an empty line before it',
    ],
  });
}
