/**
 * Reads a `.env` file by the rules of docker compose. If an earlier release of zkd read a line differently, the line
 * keeps that meaning and gets a warning. Pure.
 */
import { messageOf } from '../../../errors.js';
import type { Assignment, ReportProblem } from './configuration-file.js';
import { expandReferences, MAX_LENGTH, VALUES_TOO_LARGE } from './dotenv-references.js';

const ASSIGNMENT = /^\s*(?:export\s+)?([\p{L}\p{N}_.[\]-]+)\s*[=:](.*)$/su;
const BLANK_OR_COMMENT = /^\s*(#|$)/;
/** The escapes in double quotes. `\$` becomes `$$`, which the expansion of references turns into a dollar sign. */
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  $: '$$',
  '"': '"',
  '`': '`',
  '\\': '\\',
};
/** Escapes that compose reads differently: as control characters, or with the backslash kept before a backtick. */
const DIFFERENT_ESCAPE = /^[abfv0`]/;

const COMMENT_DIFFERS = 'zkd drops the comment, but compose reads it as part of the value: put the value in quotes';
const ESCAPE_DIFFERS = 'compose reads a backslash in this value differently: put the value in single quotes';
const QUOTE_DIFFERS = String.raw`the value ends with a backslash, but compose reads \' as a quote: use "...\\"`;

type Warn = (warning: string) => void;

export function parseDotenv(lines: readonly string[], report: ReportProblem, warn: ReportProblem): Assignment[][] {
  const assignments: Assignment[] = [];
  const variables = new Map<string, string>();
  let totalLength = 0;
  for (let index = 0; index < lines.length; index += 1) {
    const line = index + 1;
    const text = lines[index] ?? '';
    if (BLANK_OR_COMMENT.test(text)) continue;
    const [, name, rest = ''] = ASSIGNMENT.exec(text) ?? [];
    if (name === undefined) {
      report(line, 'this is neither NAME=VALUE nor a comment');
      continue;
    }
    const warnHere: Warn = (warning) => warn(line, warning);
    const nextLine = (): string | undefined => {
      index += 1;
      return lines[index];
    };
    let value = '';
    try {
      value = readValue(rest, { nextLine, variables, warn: warnHere });
    } catch (error) {
      report(line, messageOf(error));
    }
    totalLength += value.length;
    if (totalLength > MAX_LENGTH) {
      report(line, VALUES_TOO_LARGE);
      break;
    }
    variables.set(name, value);
    assignments.push({ line, name, value });
  }
  return [assignments];
}

interface ValueContext {
  /** Consumes the next line, for a value that continues there. */
  readonly nextLine: () => string | undefined;
  readonly variables: ReadonlyMap<string, string>;
  readonly warn: Warn;
}

/** Reads the value that starts after the name's `=` or `:`. Throws if it is invalid. */
function readValue(rest: string, context: ValueContext): string {
  const { variables, warn } = context;
  const text = rest.trimStart();
  if (text.startsWith("'")) return readQuoted(text, context).replace(/\\./gs, (pair) => (pair === "\\'" ? "'" : pair));
  if (text.startsWith('"')) return expandReferences(unescape(readQuoted(text, context), warn), variables);
  const value = rest.replace(/\s#.*/s, '').trim();
  if (value !== text.replace(/ #.*/s, '').trimEnd()) warn(COMMENT_DIFFERS);
  return expandReferences(value, variables);
}

/** Returns the text between the opening and the closing quote, without resolving its escapes. */
function readQuoted(text: string, { nextLine, warn }: ValueContext): string {
  const quote = text.charAt(0);
  const parts: string[] = [];
  let hasQuote = false;
  for (let part: string | undefined = text.slice(1); part !== undefined; part = nextLine()) {
    let closingQuoteIndex = part.replace(/\\./gs, '..').indexOf(quote);
    const firstQuoteIndex = part.indexOf(quote);
    // A single-quoted value can end with a backslash, as in 'C:\data\'.
    if (
      quote === "'" &&
      !hasQuote &&
      firstQuoteIndex !== closingQuoteIndex &&
      BLANK_OR_COMMENT.test(part.slice(firstQuoteIndex + 1))
    ) {
      warn(QUOTE_DIFFERS);
      closingQuoteIndex = firstQuoteIndex;
    }
    if (closingQuoteIndex >= 0) {
      if (!BLANK_OR_COMMENT.test(part.slice(closingQuoteIndex + 1)))
        throw new Error('there is more text after the closing quote');
      return [...parts, part.slice(0, closingQuoteIndex)].join('\n');
    }
    hasQuote ||= firstQuoteIndex >= 0;
    parts.push(part);
  }
  throw new Error('the quoted value that starts here has no closing quote');
}

function unescape(text: string, warn: Warn): string {
  return text.replace(/\\(.)/gs, (pair: string, character: string) => {
    if (DIFFERENT_ESCAPE.test(character)) warn(ESCAPE_DIFFERS);
    return ESCAPES[character] ?? pair;
  });
}
