/** Replaces the alias at the start of a command line by the command that it stands for. Pure. */
import { findCommandFacts } from '../command-table/find.js';
import { rewriteLine } from '../input/equivalent-lines.js';
import { COMMAND_ALIASES, OPERANDS, type CommandAlias } from './table/commands.js';
import { LEADING_FLAGS } from './table/flags.js';

/** In these commands, `-h` asks for sizes with units. */
const SHOWS_SIZES = /^(?:(?:cluster )?df|(?:cluster|znode) du|znode (?:ls|list))\b/;

/** Returns the command line with zkd's own command first. A line without an alias stays as it is. */
export function resolveCommandAliases(args: readonly string[]): readonly string[] {
  const leadingCount = countLeadingFlags(args);
  const line = args.slice(leadingCount);
  const resolved = replaceAliases(line);
  const words = rewriteLine(hasUsersCommand(resolved) ? resolved : replaceAliases(withHelpFlag(line)));
  if (leadingCount === 0) return words;
  const nameLength = findCommandFacts(words)?.nameWords.length;
  if (nameLength === undefined) return args;
  return words.toSpliced(nameLength, 0, ...args.slice(0, leadingCount));
}

/** Returns whether more than one word follows an `exec` or a `run`. A last `-h` then belongs to the user's command. */
function hasUsersCommand(words: readonly string[]): boolean {
  const nameWords = findCommandFacts(words)?.nameWords ?? [];
  const operands = words.slice(nameWords.length).filter((word) => !word.startsWith('-'));
  return ['exec', 'run'].includes(nameWords.at(-1) ?? '') && operands.length > 1;
}

/** Counts the words before the command that are flags or their values. */
function countLeadingFlags(args: readonly string[]): number {
  const [word = ''] = args;
  const [flag = ''] = word.split('=', 1);
  const takesValue = LEADING_FLAGS.withValue.includes(flag);
  if (!takesValue && !LEADING_FLAGS.switches.includes(word)) return 0;
  const count = takesValue && flag === word ? 2 : 1;
  return count + countLeadingFlags(args.slice(count));
}

/** Accepts `-h` for `--help` at the end of a line without paths and flags. Elsewhere, it may be a host or a value. */
function withHelpFlag(args: readonly string[]): readonly string[] {
  const subject = args.slice(0, -1);
  if (SHOWS_SIZES.test(subject.join(' '))) return args;
  const asksForHelp = args.at(-1) === '-h' && subject.every((word) => /^[a-z][a-z-]*$/.test(word));
  return asksForHelp ? [...subject, '--help'] : args;
}

function replaceAliases(args: readonly string[]): readonly string[] {
  const alias = findCommandFacts(args) ? undefined : COMMAND_ALIASES.find((candidate) => matches(candidate, args));
  if (!alias) return args;
  const spelling = alias.spelling.split(' ');
  const fillIn = (word: string): string => (OPERANDS.has(word) ? (args[spelling.indexOf(word)] ?? word) : word);
  return replaceAliases([...alias.replacement.split(' ').map(fillIn), ...args.slice(spelling.length)]);
}

function matches({ spelling, appliesTo }: CommandAlias, args: readonly string[]): boolean {
  const words = spelling.split(' ');
  const fits = (word: string, arg = ''): boolean =>
    OPERANDS.get(word)?.test(arg) ?? arg.toLowerCase() === word.toLowerCase();
  if (!words.every((word, index) => fits(word, args[index]))) return false;
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  return appliesTo(args.slice(words.length, end), end < args.length);
}
