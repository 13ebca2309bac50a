/**
 * Replaces the aliases among a command's flags. It reads the words as oclif's parser does, so that it changes neither a
 * flag of the command nor a value. Pure.
 */
import type { FlagDefinition, Invocation } from '../input/invocation.js';
import { acceptsBareCommand, rejectsStrayValues, translateArgument } from './table/arguments.js';
import { FLAG_ALIASES, type FlagAlias } from './table/flags.js';
import { parseBoolean } from '../../runtime/text/parse-boolean.js';

export interface ResolvedLine {
  readonly argv: string[];
  /** The user's command, which is never changed. */
  readonly child: readonly string[] | undefined;
}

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
export function resolveFlagAliases(
  argv: readonly string[],
  { command, flags, child }: Pick<Invocation, 'command' | 'flags' | 'child'>,
): ResolvedLine {
  const summary = { name: command, flags: Object.keys(flags) };
  const known: KnownFlags = {
    own: new Map([['--json', false], ...Object.entries(flags).flatMap(listSpellings)]),
    aliases: FLAG_ALIASES.filter(({ appliesTo }) => appliesTo({ ...summary, argv, child })),
  };
  const mayHaveCommand = acceptsBareCommand(summary);
  const resolved: string[] = [];
  const untranslated: string[] = [];
  let followsFlag = false;
  for (let index = 0; index < argv.length; index += 1) {
    const word = argv[index] ?? '';
    const isStray = rejectsStrayValues(summary) && followsFlag;
    const followsArgument = mayHaveCommand && untranslated.length > 0 && !untranslated.some(looksLikeFlag);
    // `--no-wait true -- make` must not run `true`.
    const mayBeProgram = !looksLikeFlag(word) && !isStray && !(child && looksLikeValue(word));
    if (followsArgument && untranslated.length === 1 && mayBeProgram)
      return { argv: resolved, child: [...argv.slice(index), ...(child ? ['--', ...child] : [])] };
    const translation = translateWord(word, argv[index + 1], known);
    // The parser will reject the ambiguous command. The `-m` of `python -m` must not be reported as a memory limit.
    const isInCommand = followsArgument && untranslated.length > 1;
    const isDropped = isInCommand && translation !== undefined && isValueAlias(word, known);
    if (!isDropped) resolved.push(...(translation?.words ?? [translateArgument(word, summary)]));
    if (!translation) untranslated.push(word);
    followsFlag = translation !== undefined;
    if (translation?.includesNext) index += 1;
  }
  return { argv: resolved, child };
}

function listSpellings([name, { type, char, aliases = [], allowNo }]: [string, FlagDefinition]): [string, boolean][] {
  const names = [name, ...aliases, ...(allowNo ? [`no-${name}`] : [])];
  const letters = [char, ...aliases].filter((letter) => letter?.length === 1);
  const spellings = [...names.map((long) => `--${long}`), ...letters.map((letter) => `-${letter}`)];
  return spellings.map((spelling) => [spelling, type === 'option']);
}

const isValueAlias = (word: string, { aliases }: KnownFlags): boolean =>
  aliases.some(({ flags, convert, replacement }) => flags.includes(word) && convert && replacement[0] !== '--json');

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
  if (takesValue && next !== undefined) return { words: [flag, next], includesNext: true };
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
