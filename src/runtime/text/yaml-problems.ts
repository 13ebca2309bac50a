/**
 * Finds the problems in a YAML file, and describes them in terms that users understand. All modules that read YAML
 * share this code. The caller loads the YAML library and passes it in.
 */
import type * as Yaml from 'yaml';
import { ZkdError } from '../../errors.js';
import { ZERO_BYTE_PROBLEM } from './encoding-problems.js';

const MAX_DEPTH = 100;
/** The alias limit. The library searches all anchors for each alias, so its time grows quadratically. */
const MAX_ALIASES = 10_000;
/** The maximum number of problems to list. More would push the first ones out of view. */
const MAX_PROBLEMS = 20;

const TOO_DEEP = `it is nested more than ${MAX_DEPTH} levels deep`;

type Library = Pick<typeof Yaml, 'isCollection' | 'isMap' | 'isScalar' | 'visit'>;
type ReportProblem = (offset: number, problem: string) => void;

/**
 * Reports structural problems with their position in the text. Duplicate keys are checked here because the library's
 * own check (`uniqueKeys`) compares each key with every other one. Returns false if the document exceeds a limit and
 * must not be processed further.
 */
export function checkStructure(
  { isCollection, isMap, isScalar, visit }: Library,
  document: Yaml.Document.Parsed,
  report: ReportProblem,
): boolean {
  // The library reports a stack overflow as if it were a syntax error.
  const overflow = document.errors.find(({ message }) => message.startsWith('Maximum call stack'));
  if (overflow) {
    report(overflow.pos[0], TOO_DEEP);
    return false;
  }
  const anchors = new Set<string>();
  let aliases = 0;
  let isWithinLimits = true;
  const stop = (offset: number, problem: string): symbol => {
    report(offset, problem);
    isWithinLimits = false;
    return visit.BREAK;
  };
  visit(document, {
    Value(_, node, path) {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      const names = new Set<unknown>();
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key)) continue;
        if (names.has(key.source)) report(key.range?.[0] ?? 0, 'the key occurs twice');
        names.add(key.source);
      }
      if (isCollection(node) && path.filter(isCollection).length >= MAX_DEPTH)
        return stop(node.range?.[0] ?? 0, TOO_DEEP);
      return undefined;
    },
    Alias(_, { source, range }) {
      const offset = range?.[0] ?? 0;
      if (!anchors.has(source)) report(offset, 'unknown alias: quote a value that starts with *');
      aliases += 1;
      return aliases > MAX_ALIASES ? stop(offset, `it has more than ${MAX_ALIASES} aliases`) : undefined;
    },
  });
  return isWithinLimits;
}

/** Replacements for those messages of the library that only programmers would understand. */
const MESSAGES: readonly (readonly [RegExp, string])[] = [
  [/^Source contains multiple documents/, 'a second document starts here, but only one is allowed'],
  [/must start at the same column/, 'the indentation differs from that of the lines above'],
  [/^Nested mappings/, 'the value contains ": ", or the next line has too much indentation'],
  [/^Implicit (map )?keys need/, 'a key must be followed by a colon and a space'],
  [/^Missing closing/, 'the quoted text that starts here has no closing quote'],
  [/^Unexpected scalar at node end/, 'there is more text after the closing quote'],
  [/^Plain value cannot start/, 'a value that starts with this character must be quoted'],
  [/^A block sequence/, 'list items cannot be at the same level as keys'],
  [/^Flow /, 'a bracket or brace is not closed before this line'],
];

/**
 * Returns the first syntax error and its position. Later errors are left out, because after one mistake the library
 * also reports errors in correct lines.
 */
export function findSyntaxError(
  { visit }: Library,
  document: Yaml.Document.Parsed,
): readonly [offset: number, problem: string] | undefined {
  const error = document.errors.find(({ code }) => code !== 'TAG_RESOLVE_FAILED');
  if (!error) return undefined;
  let [offset] = error.pos;
  // For an unclosed quote the library reports the end of the file, so find where the quoted text starts.
  if (error.message.startsWith('Missing closing'))
    visit(document, {
      Scalar(_, { type, range }) {
        if (type?.startsWith('QUOTE') === true && range) [offset] = range;
      },
    });
  const [, reworded] = MESSAGES.find(([pattern]) => pattern.test(error.message)) ?? [];
  return [offset, reworded ?? withoutQuotedText(error.message)];
}

/** Removes the quoted text at the end of some messages, which may be a secret. */
export const withoutQuotedText = (message: string): string => message.replace(/( at line \d+|[:"\\]).*$/s, '');

/**
 * Matches a key without a space after its colon. `jdbc:postgresql://db` and `zk1:2181,zk2:2181` are addresses, not
 * keys.
 */
export const KEY_WITHOUT_SPACE = /^\s*(?:- +)?[\p{L}\p{N}_./[\]-]+:(?!\S*(?:\/\/|,))\S/u;
export const NO_SPACE_AFTER_COLON = 'this is text, not a key: add a space after the colon, or quote the text';
export const NO_SPACE_AFTER_DASH = 'this is text, not a list: add a space after the dash, or quote the text';

/** Mistakes that are hard to see, and that the YAML library describes badly or not at all. */
const COMMON_MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\0/, ZERO_BYTE_PROBLEM],
  [/^(<{7}|={7}|>{7})( |$)/, 'this line is a git conflict marker: choose one of the versions'],
  [/^\s*(```|~~~)/, 'this line is Markdown, not YAML: remove it'],
  [/^ *[\t\u00a0]/, 'it is indented with a tab or a non-breaking space: use normal spaces'],
  [
    /^(?:[\s-]*\s)?[^\s:：]+(?:\s*：|:\u00a0)/,
    'the colon is full-width, or is followed by a non-breaking space: retype it as ": "',
  ],
  [KEY_WITHOUT_SPACE, NO_SPACE_AFTER_COLON],
  [/^\s*-[^\s-]/, NO_SPACE_AFTER_DASH],
];

/**
 * Detects a file that is not YAML but TOML, INI, .env or .properties, and returns the name of that format. The YAML
 * library would read such a file as a single string.
 */
export function detectOtherFormat(text: string): string | undefined {
  const lines = text.split('\n').filter((line) => !/^\s*([#!;].*)?$/.test(line));
  const isTable = (line: string): boolean => /^\s*\[[\w.-]+\]\s*$/.test(line);
  const isAssignment = (line: string): boolean => /^\s*(export\s+)?[\w.[\]-]+\s*=/.test(line);
  if (lines.length === 0 || !lines.every((line) => isTable(line) || isAssignment(line))) return undefined;
  if (lines.some(isTable)) return 'TOML or INI';
  return lines.some((line) => /^\s*[\w[\]-]+\./.test(line)) ? '.properties' : '.env or .properties';
}

/**
 * Looks for a common mistake in the line of the first problem and in the next line. Returns its description, if any.
 */
function findCommonMistake(text: string, problems: readonly string[]): string | undefined {
  const lineNumbers = problems.map((problem) => Number(/^line (\d+)/.exec(problem)?.[1] ?? Infinity));
  const first = lineNumbers.reduce((a, b) => Math.min(a, b), Infinity);
  const lines = text.split('\n');
  for (const lineNumber of [first, first + 1]) {
    const line = lines[lineNumber - 1] ?? '';
    const [, mistake] = COMMON_MISTAKES.find(([pattern]) => pattern.test(line)) ?? [];
    if (mistake !== undefined) return `line ${lineNumber}: ${mistake}`;
  }
  return undefined;
}

/**
 * Returns the error for an invalid file. If `text` is passed and contains a common mistake, the error shows that
 * mistake instead of the problems that it causes.
 */
export function invalidFileError(source: string, problems: readonly string[], text = ''): ZkdError {
  const mistake = findCommonMistake(text, problems);
  const omittedCount = problems.length - MAX_PROBLEMS;
  const all = omittedCount > 0 ? [...problems.slice(0, MAX_PROBLEMS), `and ${omittedCount} more`] : problems;
  const listed = mistake === undefined ? all : [mistake];
  return new ZkdError('usage', `${source} is not valid\n${listed.map((problem) => `  ${problem}`).join('\n')}`, {
    details: { source, problems: listed },
  });
}
