/** Splits a line into words, with the quoting rules of a POSIX shell and without any expansion. Pure. */
import { isUtf8 } from 'node:buffer';
import { ZkdError } from '../../errors.js';

export interface Word {
  /** The word without its quotes and escapes. */
  readonly text: string;
  /** The word as it is written in the line. */
  readonly source: string;
}

export type Quote = '' | "'" | '"';

/** The word at the end of an unfinished line. */
export interface PartialWord extends Word {
  /** The quote that is still open. */
  readonly quote: Quote;
}

/** One part of a word: `$'…'`, `'…'`, `"…"`, an escaped character, or plain characters. */
const PART = /\$'((?:[^'\\]|\\.)*)'|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^ \t'"\\$]+|\$)/sy;
const BLANKS = /[ \t]*/y;
const NAMED_ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\', "'": "'", '"': '"' };

/** Returns the words of a line, without its comment. Throws `usage` if a quote is not closed. */
export function splitWords(line: string): Word[] {
  const words: Word[] = [];
  for (let start = skipBlanks(line, 0); start < line.length;) {
    if (startsComment(line, start, words.length === 0)) break;
    const word = readWord(line, start);
    words.push(word);
    start = skipBlanks(line, start + word.source.length);
  }
  return words;
}

/** Splits the text before the cursor into the finished words and the word that is being typed. */
export function splitPartialLine(line: string): { readonly words: readonly string[]; readonly partial: PartialWord } {
  const words: string[] = [];
  for (let start = skipBlanks(line, 0); ;) {
    const word = readParts(line, start);
    const end = start + word.source.length;
    if (!isBlank(line[end])) return { words, partial: finishPartialWord(word, line.slice(end)) };
    words.push(word.text);
    start = skipBlanks(line, end);
  }
}

/** Escapes text that continues a word in which `quote` is open. */
export function escapeInWord(text: string, quote: Quote): string {
  if (quote === "'") return text.replaceAll("'", `'\\''`);
  return text.replace(quote === '"' ? /["\\]/g : /[ '"\\#]/g, '\\$&');
}

/**
 * Returns a word that is data or a credential. As in zkCli.sh, its quotes and backslashes are ordinary characters
 * unless it starts with a quote, so that `{"a":1}` is written as it stands.
 */
export function literalText({ text, source }: Word): string {
  if (/^[{[]/.test(source)) return source;
  return /^\$?['"]|[ \t]/.test(source) ? text : source;
}

/** Whether a word has a backslash outside of quotes. */
export function hasUnquotedBackslash({ source }: Word): boolean {
  const unquoted = source.replace(new RegExp(PART, 'gs'), (part) => (/^\$?['"]/.test(part) ? '' : part));
  return unquoted.includes('\\');
}

const isBlank = (character: string | undefined): boolean => character === ' ' || character === '\t';

function skipBlanks(line: string, index: number): number {
  BLANKS.lastIndex = index;
  BLANKS.test(line);
  return BLANKS.lastIndex;
}

/** After the command, only a "#" on its own starts a comment, because zkCli.sh takes `#ff0000` as data. */
function startsComment(line: string, index: number, isFirstWord: boolean): boolean {
  return line[index] === '#' && (isFirstWord || index + 1 === line.length || isBlank(line[index + 1]));
}

function readWord(line: string, start: number): Word {
  let { text, source } = readParts(line, start);
  for (let end = start + source.length; end < line.length && !isBlank(line[end]); end = start + source.length) {
    // The message does not repeat the word, which may be a password.
    if (source === '' && line[end] !== '\\')
      throw new ZkdError('usage', `The quote in column ${end + 1} is not closed`, {
        suggestions: ['Close the quote on the same line'],
      });
    // Within a word, a quote without a partner is an ordinary character, as in zkCli.sh.
    const rest = readParts(line, end + 1);
    text += `${line[end]}${rest.text}`;
    source += `${line[end]}${rest.source}`;
  }
  return { text, source };
}

/** Reads up to a blank, the end of the line, or a quote that is not closed. */
function readParts(line: string, start: number): Word {
  let text = '';
  let end = start;
  PART.lastIndex = start;
  for (let match = PART.exec(line); match; match = PART.exec(line)) {
    const [, withEscapes, singleQuoted, doubleQuoted, escaped, plain] = match;
    if (withEscapes !== undefined) text += decodeEscapes(withEscapes);
    else if (doubleQuoted !== undefined) text += unescapeDoubleQuoted(doubleQuoted);
    else text += singleQuoted ?? escaped ?? plain ?? '';
    end = PART.lastIndex;
  }
  return { text, source: line.slice(start, end) };
}

function finishPartialWord(word: Word, rest: string): PartialWord {
  const source = `${word.source}${rest}`;
  if (rest.startsWith("'")) return { text: `${word.text}${rest.slice(1)}`, source, quote: "'" };
  if (rest.startsWith('"')) return { text: `${word.text}${unescapeDoubleQuoted(rest.slice(1))}`, source, quote: '"' };
  return { text: word.text, source, quote: '' };
}

const unescapeDoubleQuoted = (text: string): string => text.replace(/\\(["\\$`])/g, '$1');

/** Decodes the content of `$'…'`. Suggested commands use that form, with the UTF-8 bytes of a character in octal. */
function decodeEscapes(text: string): string {
  return text.replace(/((?:\\[0-7]{1,3})+)|\\(.)/gs, (escape, octals: string | undefined, name: string) => {
    if (octals === undefined) return NAMED_ESCAPES[name] ?? escape;
    return decodeOctals(octals).toString();
  });
}

function decodeOctals(octals: string): Buffer {
  const digits = octals.slice(1).split('\\');
  return Buffer.from(digits.map((octal) => Number.parseInt(octal, 8)));
}

/** Returns whether a line has octal escapes for bytes that are not UTF-8. */
export function hasInvalidEscape(line: string): boolean {
  const sequences = line.match(/(?:\\[0-7]{1,3})+/g) ?? [];
  return sequences.some((octals) => !isUtf8(decodeOctals(octals)));
}
