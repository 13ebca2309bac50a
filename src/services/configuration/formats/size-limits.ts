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
export const MAX_LISTS = 5 * MAX_KEYS;
export const TOO_MANY_LISTS = `it has more than ${MAX_LISTS} lists`;
/** The limit for the names of the lists, which repeat the start of a key's name. */
const MAX_LISTS_LENGTH = 64 * MIB;
const MAX_BRACKETS = 20 * MAX_KEYS;
const MAX_ESCAPES = 20 * MAX_KEYS;
/** The limit for the full names of all keys. Nesting and profiles can multiply them. */
export const MAX_NAMES_LENGTH = 16 * MIB;
export const NAMES_TOO_LONG = `the full names of its keys exceed ${MAX_NAMES_LENGTH / MIB} MB`;
/** The limit for the estimate of {@link checkYamlSize}. The rest of the heap is for the keys, and for zkd itself. */
const MAX_YAML_MEMORY = 440 * MIB;
/** The limit for the estimate of {@link checkFolders}. About 600,000 folders with short names stay below it. */
const MAX_FOLDERS_MEMORY = 320 * MIB;
/** Measured heap bytes for planning a folder, without the two copies of its name. */
const FOLDER_BYTES = 500;
const EXCEEDS_HEAP = 'its keys, nesting and text together would not fit into a heap of 512 MB';

/** Measured heap bytes for a block mapping or list. Each indicator is assumed to start one, until a value follows. */
const COLLECTION_BYTES = 465;
/** Measured heap bytes. */
const TOKEN_BYTES: Partial<Record<Yaml.CST.TokenType, number>> = {
  space: 125,
  newline: 145,
  comment: 200,
  comma: 185,
  // The lexer emits this marker before the text of a scalar.
  scalar: 0,
  anchor: 400,
  tag: 400,
  'map-value-ind': 180 + COLLECTION_BYTES,
  'seq-item-ind': 230 + COLLECTION_BYTES,
  'explicit-key-ind': 230 + COLLECTION_BYTES,
  'flow-map-start': 850,
  'flow-seq-start': 850,
  'flow-map-end': 170,
  'flow-seq-end': 170,
  'doc-start': 2500,
  'doc-end': 2500,
};
const OTHER_TOKEN_BYTES = 330;
/** For a scalar that is a whole item between brackets. */
const FLOW_ITEM_BYTES = 400;
/** What a token means for the structure. Tokens without a role, such as spaces, do not matter to it. */
type Role = 'indicator' | 'colon' | 'scalar' | 'opening' | 'separator';
const ROLES: Partial<Record<Yaml.CST.TokenType, Role>> = {
  scalar: 'scalar',
  alias: 'scalar',
  'single-quoted-scalar': 'scalar',
  'double-quoted-scalar': 'scalar',
  'map-value-ind': 'colon',
  'seq-item-ind': 'indicator',
  'explicit-key-ind': 'indicator',
  'flow-map-start': 'opening',
  'flow-seq-start': 'opening',
  'flow-map-end': 'separator',
  'flow-seq-end': 'separator',
  comma: 'separator',
};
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
  const lists = new Set<string>();
  let listsLength = 0;
  for (const { name } of assignments) {
    listsLength += countMatches(name, /\[\d+\]/g) * name.length;
    if (listsLength > MAX_LISTS_LENGTH)
      throw tooLargeError(source, `the names of its lists exceed ${MAX_LISTS_LENGTH / MIB} MB`);
    for (const { index } of name.matchAll(/\[\d+\]/g)) lists.add(name.slice(0, index));
    if (lists.size > MAX_LISTS) throw tooLargeError(source, TOO_MANY_LISTS);
  }
}

/** Throws `usage` if the keys need too many znodes above them. A dot in a name is enough for another one. */
export function checkFolders(keys: Iterable<string>, source: string): void {
  const folders = new Set<string>();
  let bytes = 0;
  for (const key of keys) {
    if (countMatches(key, /\./g) > MAX_KEY_PARTS)
      throw tooLargeError(source, `a key has more than ${MAX_KEY_PARTS} parts`);
    for (const folder of foldersOf(key)) {
      if (folders.has(folder)) break;
      folders.add(folder);
      bytes += FOLDER_BYTES + 2 * folder.length;
    }
    if (bytes > MAX_FOLDERS_MEMORY)
      throw tooLargeError(
        source,
        `its keys are in more than ${folders.size - 1} folders, which would not fit into a heap of 512 MB`,
      );
  }
}

/** Throws `usage` if the library would need too much memory for a text in YAML or JSON. */
export function checkYamlSize({ CST, Lexer }: typeof Yaml, text: string, source: string): void {
  let bytes = text.length * CHARACTER_BYTES;
  let type: Yaml.CST.TokenType | null = null;
  let previous: Role | undefined;
  let beforePrevious: Role | undefined;
  for (const token of new Lexer().lex(text)) {
    // The text of a scalar may look like any other token.
    type = type === 'scalar' ? null : CST.tokenType(token);
    bytes += estimateBytes(token, type);
    if (bytes > MAX_YAML_MEMORY) throw tooLargeError(source, EXCEEDS_HEAP);
    const role = type === null ? undefined : ROLES[type];
    if (role === undefined) continue;
    bytes += correctEstimate(beforePrevious, previous, role);
    beforePrevious = previous;
    previous = role;
  }
}

const expectsValue = (role: Role | undefined): boolean => role === 'colon' || role === 'indicator';

/** Returns the bytes to add when a token shows what the tokens before it have started. */
function correctEstimate(beforePrevious: Role | undefined, previous: Role | undefined, role: Role): number {
  if (role === 'opening' && expectsValue(previous)) return -COLLECTION_BYTES;
  const followsValue = previous === 'scalar' && role !== 'colon';
  if (!followsValue) return 0;
  return expectsValue(beforePrevious) ? -COLLECTION_BYTES : FLOW_ITEM_BYTES;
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
