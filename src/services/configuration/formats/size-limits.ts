/**
 * Refuses a file whose parsing would exhaust a heap of 512 MB. Its size in bytes says little about that: the YAML
 * library needs more than a kilobyte for a line such as `a: b`. The checks themselves need little memory. Pure.
 */
import type * as Yaml from 'yaml';
import { ZkdError } from '../../../errors.js';
import { MIB } from '../../../runtime/bytes.js';
import { foldersOf } from '../store/keys.js';
import { MAX_KEYS, type Assignment } from './configuration-file.js';

const MAX_LINES = 10 * MAX_KEYS;
const MAX_KEY_PARTS = 1000;
const MAX_FOLDERS = 3 * MAX_KEYS;
const MAX_INDEXES = 5 * MAX_KEYS;
/** The limit for the names of the lists, which repeat the start of a key's name. */
const MAX_LISTS_LENGTH = 64 * MIB;
const MAX_BRACKETS = 20 * MAX_KEYS;
const MAX_ESCAPES = 20 * MAX_KEYS;
/** The limit for the full names of all keys. Nesting and profiles can multiply them. */
export const MAX_NAMES_LENGTH = 16 * MIB;
export const NAMES_TOO_LONG = `the full names of its keys exceed ${MAX_NAMES_LENGTH / MIB} MB`;
/** The limit for the estimate of {@link checkYamlSize}. The rest of the heap is for the keys, and for zkd itself. */
const MAX_YAML_MEMORY = 400 * MIB;

/** Measured heap bytes, each with room for an error that the library may record. */
const TOKEN_BYTES: Partial<Record<Yaml.CST.TokenType, number>> = {
  space: 150,
  newline: 150,
  comment: 150,
  // The lexer emits this marker before the text of a scalar.
  scalar: 0,
  'flow-map-start': 700,
  'flow-seq-start': 700,
  'doc-start': 2500,
  'doc-end': 2500,
};
const OTHER_TOKEN_BYTES = 400;
/** For the copies of the text. */
const CHARACTER_BYTES = 6;
/** For each further line of a scalar, and each escape that may be invalid. */
const PART_BYTES = 300;
/** The library builds a string in double quotes character by character, and V8 keeps each step of a long one. */
const QUOTED_CHARACTER_BYTES = 32;
const SHORT_STRING_LENGTH = 14;
const UNUSUAL_ESCAPE = /\\(?![\\"/nrt]|u[\da-f]{4})/gi;

export function tooLargeError(source: string, problem: string): ZkdError {
  return new ZkdError('usage', `${source} is too large: ${problem}`, {
    details: { source, problems: [problem] },
    suggestions: ['Split it into several files'],
  });
}

function countMatches(text: string, pattern: RegExp): number {
  let count = 0;
  pattern.lastIndex = 0;
  while (pattern.test(text)) count += 1;
  return count;
}

/** Throws `usage` if a text in any format has too many lines, brackets or escapes. Call it before the text is split. */
export function checkTextSize(text: string, source: string): void {
  if (countMatches(text, /\r\n?|\n/g) > MAX_LINES) throw tooLargeError(source, `it has more than ${MAX_LINES} lines`);
  if (countMatches(text, /[[{]/g) > MAX_BRACKETS)
    throw tooLargeError(source, `it has more than ${MAX_BRACKETS} brackets`);
  if (countMatches(text, /\\.|\$|''/gs) > MAX_ESCAPES)
    throw tooLargeError(source, `it has more than ${MAX_ESCAPES} escapes and references`);
}

/** Throws `usage` if the names of a flat file have too many indexes, each of which defines a list. */
export function checkNames(assignments: readonly Assignment[], source: string): void {
  let listsLength = 0;
  let listCount = 0;
  for (const { name } of assignments) {
    const count = countMatches(name, /\[\d+\]/g);
    listCount += count;
    listsLength += count * name.length;
  }
  if (listCount > MAX_INDEXES || listsLength > MAX_LISTS_LENGTH)
    throw tooLargeError(source, 'its keys have too many indexes');
}

/** Throws `usage` if the keys need too many znodes above them. A dot in a name is enough for another one. */
export function checkFolders(keys: Iterable<string>, source: string): void {
  const folders = new Set<string>();
  for (const key of keys) {
    if (countMatches(key, /\./g) > MAX_KEY_PARTS)
      throw tooLargeError(source, `a key has more than ${MAX_KEY_PARTS} parts`);
    for (const folder of foldersOf(key)) {
      if (folders.has(folder)) break;
      folders.add(folder);
    }
    if (folders.size > MAX_FOLDERS) throw tooLargeError(source, `its keys are in more than ${MAX_FOLDERS} folders`);
  }
}

/** Throws `usage` if the library would need too much memory for a text in YAML or JSON. */
export function checkYamlSize({ CST, Lexer }: typeof Yaml, text: string, source: string): void {
  let bytes = text.length * CHARACTER_BYTES;
  let type: Yaml.CST.TokenType | null = null;
  for (const token of new Lexer().lex(text)) {
    // The text of a scalar may look like any other token.
    type = type === 'scalar' ? null : CST.tokenType(token);
    bytes += estimateBytes(token, type);
    if (bytes > MAX_YAML_MEMORY)
      throw tooLargeError(source, `it has too many keys or too much text; the limit is ${MAX_KEYS} short keys`);
  }
}

function estimateBytes(token: string, type: Yaml.CST.TokenType | null): number {
  const fixedBytes = type === null ? undefined : TOKEN_BYTES[type];
  if (fixedBytes !== undefined) return fixedBytes;
  const bytes = OTHER_TOKEN_BYTES + countMatches(token, /\n/g) * PART_BYTES;
  if (type !== 'double-quoted-scalar') return bytes;
  const stepCount = Math.max(0, token.length - SHORT_STRING_LENGTH);
  return bytes + stepCount * QUOTED_CHARACTER_BYTES + countMatches(token, UNUSUAL_ESCAPE) * PART_BYTES;
}

/** Runs a parser that creates an `Error` for each mistake. Their stack traces would need most of the memory. */
export function withoutStackTraces<T>(parse: () => T): T {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parse();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}
