/**
 * Replaces the aliases among a command's flags. It reads the words as oclif's parser does, so that it changes neither a
 * flag of the command nor a value. Pure.
 */
import type { FlagDefinition, Invocation } from '../input/invocation.js';
import { rejectsStrayValues, translateArgument } from './table/arguments.js';
import { FLAG_ALIASES, type FlagAlias } from './table/flags.js';
import { acceptsBareCommand } from './table/scope.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';

export interface ResolvedLine {
  readonly argv: string[];
  /** The user's command, which is never changed. */
  readonly child: readonly string[] | undefined;
  /** The arguments and the unknown flags before the user's command. */
  readonly operands: readonly string[];
}

type Call = Pick<Invocation, 'command' | 'flags' | 'child'>;

interface KnownFlags {
  /** Whether a flag of the command takes a value, for each of its spellings. */
  readonly own: ReadonlyMap<string, boolean>;
  readonly aliases: readonly FlagAlias[];
}

/** One word that holds flags, translated into the command's own flags. */
interface Translation {
  readonly words: readonly string[];
  /** Whether the next word is the value, and therefore part of the translation. */
  readonly includesNext: boolean;
}

/** A flag with the value that is in the same word, if there is one. */
interface Spelling {
  readonly flag: string;
  readonly attached: string | undefined;
}

const looksLikeFlag = (word: string): boolean => /^-\D/.test(word);

/** Whether a word after a flag is more likely a stray value, as in `--wait 30s`, than the name of a program. */
const looksLikeValue = (word: string): boolean =>
  /^\d+(?:ms|[smh])?$|^\w+=/.test(word) || parseBoolean(word) !== undefined;

/**
 * `argv` has the words before `--`. Unknown flags stay as they are, so that the parser reports them. If the user's
 * command starts without `--`, all later words are its own, even a `--`.
 */
export function resolveFlagAliases(argv: readonly string[], call: Call): ResolvedLine {
  // Some aliases depend on the other words, so the first pass finds out which of them are zkd's.
  return translateLine(argv, call, translateLine(argv, call));
}

function translateLine(argv: readonly string[], { command, flags, child }: Call, draft?: ResolvedLine): ResolvedLine {
  const summary = { name: command, flags: Object.keys(flags), ...draft };
  const known: KnownFlags = {
    own: new Map([['--json', false], ...Object.entries(flags).flatMap(listSpellings)]),
    aliases: FLAG_ALIASES.filter(({ appliesTo }) => appliesTo(summary)),
  };
  const resolved: string[] = [];
  const operands: string[] = [];
  let previous: Translation | undefined;
  let acceptsCommand = acceptsBareCommand(summary);
  for (let index = 0; index < argv.length; index += 1) {
    const word = argv[index] ?? '';
    const translation = translateWord(word, argv[index + 1], known);
    const mayBeValue = child !== undefined && looksLikeValue(word);
    const isSuspect = previous !== undefined && (mayBeValue || rejectsStrayValues(summary));
    // Beside `--`, `--wait 5 seconds`, `--no-wait true` and `--tag blue green IMAGE` must not start a command.
    const followsValue = child !== undefined && previous !== undefined && endsWithValue(previous, known);
    const isStray = operands.length === 0 ? followsValue && isSuspect : followsValue || isSuspect || mayBeValue;
    if (!translation && (isStray || looksLikeFlag(word))) acceptsCommand = false;
    if (acceptsCommand && operands.length === 1 && !translation)
      return { argv: resolved, operands, child: [...argv.slice(index), ...(child ? ['--', ...child] : [])] };
    resolved.push(...(translation?.words ?? [translateArgument(word, summary)]));
    if (!translation) operands.push(word);
    previous = translation;
    if (translation?.includesNext) index += 1;
  }
  return { argv: resolved, operands, child };
}

const endsWithValue = ({ words }: Translation, { own }: KnownFlags): boolean =>
  words.slice(-1).some((word) => !own.has(word));

function listSpellings([name, { type, char, aliases = [], allowNo }]: [string, FlagDefinition]): [string, boolean][] {
  const names = [name, ...aliases, ...(allowNo ? [`no-${name}`] : [])];
  const letters = [char, ...aliases].filter((letter) => letter?.length === 1);
  const spellings = [...names.map((long) => `--${long}`), ...letters.map((letter) => `-${letter}`)];
  return spellings.map((spelling) => [spelling, type === 'option']);
}

/** Returns undefined for an argument, and for a word with an unknown flag. */
function translateWord(word: string, next: string | undefined, known: KnownFlags): Translation | undefined {
  if (!looksLikeFlag(word)) return undefined;
  const [, flag = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  const translation = translateFlag({ flag, attached }, next, known);
  if (translation || word.startsWith('--') || flag.length === 2) return translation;
  return translateGroup(word, next, known);
}

/** Translates a short flag that is directly followed by its value or by more short flags, as in `-n5` or `-dp`. */
function translateGroup(word: string, next: string | undefined, known: KnownFlags): Translation | undefined {
  const flag = word.slice(0, 2);
  const rest = word.slice(2);
  if (known.own.get(flag) === true) return { words: [word], includesNext: false };
  // Only a number is taken for the value of an alias, because `-user` is hardly `-u ser`.
  if (/^\+?\.?\d/.test(rest)) return translateFlag({ flag, attached: rest }, next, known);
  const first = translateFlag({ flag, attached: undefined }, undefined, known);
  const others = first && translateWord(`-${rest}`, next, known);
  return others && { ...others, words: [...first.words, ...others.words] };
}

function translateFlag(spelling: Spelling, next: string | undefined, known: KnownFlags): Translation | undefined {
  const { flag, attached } = spelling;
  const takesValue = known.own.get(flag);
  if (takesValue === undefined) {
    const alias = known.aliases.find(({ flags }) => flags.includes(flag));
    return alias && translateAlias(alias, attached, next);
  }
  if (attached !== undefined) return takesValue ? { words: [`${flag}=${attached}`], includesNext: false } : undefined;
  const hasValue = next !== undefined && !known.own.has(next.replace(/=.*/s, ''));
  if (takesValue && hasValue) return { words: [flag, next], includesNext: true };
  return { words: [flag], includesNext: false };
}

function translateAlias(
  { replacement, convert }: FlagAlias,
  attached: string | undefined,
  next: string | undefined,
): Translation | undefined {
  if (!convert) return attached === undefined ? { words: replacement, includesNext: false } : undefined;
  const value = attached ?? next;
  const converted = value === undefined || looksLikeFlag(value) ? undefined : convert(value);
  return converted && { words: [...replacement, ...converted], includesNext: attached === undefined };
}
