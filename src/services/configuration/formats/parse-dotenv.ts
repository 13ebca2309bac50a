/** Reads a `.env` file by the rules of docker compose. Pure. */
import { messageOf } from '../../../errors.js';
import { findEncodingProblem } from '../../../runtime/text/encoding-problems.js';
import type { Assignment, ReportProblem } from './configuration-file.js';
import { expandReferences, MAX_LENGTH, VALUES_TOO_LARGE } from './dotenv-references.js';

const ASSIGNMENT = /^\s*(?:export\s+)?([\p{L}\p{N}_.[\]-]+)\s*[=:](.*)$/su;
const BLANK_OR_COMMENT = /^\s*(#|$)/;
/** The escapes in double quotes. `\$` becomes `$$`, which the expansion of references turns into a dollar sign. */
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  $: '$$',
  '"': '"',
  // Compose keeps this backslash, but a shell needs it, so the files that zkd writes have it.
  '`': '`',
  '\\': '\\',
};
const OCTAL_BYTE = /^[0-3][0-7]{2}$/;

export function parseDotenv(lines: readonly string[], report: ReportProblem): Assignment[][] {
  const assignments: Assignment[] = [];
  const variables = new Map<string, string>();
  let totalLength = 0;
  for (let index = 0; index < lines.length; index += 1) {
    const line = index + 1;
    const text = lines[index] ?? '';
    if (BLANK_OR_COMMENT.test(text)) continue;
    const [, name, rest = ''] = ASSIGNMENT.exec(text) ?? [];
    if (name === undefined) {
      report(line, findEncodingProblem(text) ?? 'this is neither NAME=VALUE nor a comment');
      continue;
    }
    const nextLine = (): string | undefined => {
      index += 1;
      return lines[index];
    };
    let value = '';
    try {
      value = readValue(rest, { nextLine, variables });
    } catch (error) {
      report(line, messageOf(error));
    }
    totalLength += value.length;
    if (totalLength > MAX_LENGTH) {
      report(line, VALUES_TOO_LARGE);
      break;
    }
    variables.set(name, value);
    // The lines may end with a comment, and the value may have a zero byte from an escape. Neither is a problem.
    const written = lines.slice(line - 1, index + 1).join('');
    assignments.push({
      line,
      name,
      value,
      encodingProblem: findEncodingProblem(written) && findEncodingProblem(value),
    });
  }
  return [assignments];
}

interface ValueContext {
  /** Consumes the next line, for a value that continues there. */
  readonly nextLine: () => string | undefined;
  readonly variables: ReadonlyMap<string, string>;
}

/** Reads the value that starts after the name's `=` or `:`. Throws if it is invalid. */
function readValue(rest: string, context: ValueContext): string {
  const { variables } = context;
  const text = rest.trimStart();
  if (text.startsWith("'")) return readQuoted(text, context).replace(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair));
  if (text.startsWith('"')) return expandReferences(unescape(readQuoted(text, context)), variables);
  const value = text.replace(/ #.*/s, '').trimEnd();
  return expandReferences(value, variables);
}

/** Returns the text between the opening and the closing quote, without resolving its escapes. */
function readQuoted(text: string, { nextLine }: ValueContext): string {
  const quote = text.charAt(0);
  const parts: string[] = [];
  for (let part: string | undefined = text.slice(1); part !== undefined; part = nextLine()) {
    const closingQuoteIndex = part.replace(/\\./gs, '..').indexOf(quote);
    if (closingQuoteIndex >= 0) {
      if (!BLANK_OR_COMMENT.test(part.slice(closingQuoteIndex + 1)))
        throw new Error('there is more text after the closing quote');
      return [...parts, part.slice(0, closingQuoteIndex)].join('\n');
    }
    parts.push(part);
  }
  throw new Error('the quoted value that starts here has no closing quote');
}

function unescape(text: string): string {
  return text.replace(/\\(?:0(\d{0,3})|(.))/gs, (escape: string, digits?: string, character: string = '') =>
    digits === undefined ? (ESCAPES[character] ?? escape) : unescapeOctal(digits),
  );
}

/** Converts the digits after `\0`. If they are not an octal byte, compose drops only the zero. */
const unescapeOctal = (digits: string): string =>
  OCTAL_BYTE.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`;
