/** Translates the spellings of ZooKeeper's zkCli.sh into `znode` commands. Pure. */
import { ZkdError } from '../../errors.js';
import { fromBase64, toBase64, toClientConfig, toHexDump, type DataConversion } from './data-formats.js';
import type { WatchScope } from './shell-watches.js';
import { literalText, type Word } from './words.js';

/** A `znode` command without `zkd znode`. */
export interface Translation {
  readonly words: readonly string[];
  /** Data that starts with a dash. It is not among the words, where it would be a flag. */
  readonly data?: string;
  /** Whether zkd would ask a question that zkCli.sh does not ask. */
  readonly isUnaskedInZkCli?: boolean;
  /** Whether the line is a `create` that zkCli.sh accepts too. */
  readonly isZkCliCreate?: boolean;
  /** The path in a spelling of zkCli.sh, as it is written. */
  readonly path?: Word;
  /** The watch to set on that path. */
  readonly watch?: WatchScope;
  readonly convertData?: DataConversion;
  readonly ignoresChroot?: boolean;
}

interface Spelling {
  /** The arguments in zkCli.sh, for the help. */
  readonly usage: string;
  /** The words of the `znode` command. */
  readonly command: readonly string[];
  /** The letters of zkCli's options without a value, each with the flags that replace it. */
  readonly switches?: Readonly<Record<string, readonly string[]>>;
  /** The letters of zkCli's options with a value, each with a function that returns the flags for that value. */
  readonly options?: Readonly<Record<string, (value: string) => string[]>>;
  /** The letters of zkCli's options that change the format of the data. */
  readonly formats?: Readonly<Record<string, DataConversion>>;
  /** What `-w` watches. */
  readonly watch?: WatchScope;
  /** The znode of a command that takes no path. It is outside of every chroot. */
  readonly serverPath?: string;
  /** Whether `-s` also prints the znode's stat. */
  readonly hasStatSwitch?: boolean;
  /** Whether the argument after the path is data. */
  readonly hasData?: boolean;
  /** Rewrites the arguments, which have the path first. */
  readonly rewriteArguments?: (args: readonly Word[]) => string[];
}

interface ParsedOptions {
  readonly args: Word[];
  readonly flags: string[];
  hasStat: boolean;
  hasWatch: boolean;
  convertData?: DataConversion;
}

/** Returns whether a flag of a `znode` command takes a value. */
export type TakesValue = (command: readonly string[], flag: string) => boolean;

const looksLikeFlag = (text: string): boolean => /^-\D/.test(text);
const textsOf = (words: readonly Word[]): string[] => words.map(({ text }) => text);
const renamed = (flag: string) => (value: string) => [flag, value];
/** In zkCli.sh, the version -1 matches any version. */
const version = (value: string): string[] => (value === '-1' ? [] : ['--version', value]);
const ttl = (value: string): string[] => ['--ttl', /^\d+$/.test(value) ? `${value}ms` : value];
/** The servers ignore the id of an `auth` entry, but many scripts have a password there. */
const withoutAuthIds = (acl: string): string => acl.replace(/(^|,)auth:[^,]*:/g, '$1auth::');

const withData = (args: readonly Word[]): string[] =>
  args.map((word, index) => (index === 1 ? literalText(word) : word.text));

function withDataAndAcl(args: readonly Word[]): string[] {
  const [acl, ...extra] = textsOf(args.slice(2));
  // Other words are more likely data without quotes, which the command reports as unexpected arguments.
  if (!acl?.includes(':')) return withData(args);
  return [...withData(args.slice(0, 2)), ...extra, '--acl', withoutAuthIds(acl)];
}

/** zkCli.sh still accepts `delete PATH VERSION`, which was the only form before ZooKeeper 3.5. */
function withVersion(args: readonly Word[]): string[] {
  const [path = '', number = '', ...extra] = textsOf(args);
  return /^-?\d+$/.test(number) ? [path, ...extra, ...version(number)] : textsOf(args);
}

const REMOVE_TREE: Spelling = { usage: 'PATH', command: ['rm', '--recursive'], options: { b: () => [] } };

export const SPELLINGS: ReadonlyMap<string, Spelling> = new Map(
  Object.entries<Spelling>({
    create: {
      usage: '[-s] [-e] [-c] [-t MILLISECONDS] PATH [DATA] [ACL]',
      command: ['create'],
      switches: { c: ['--container'] },
      options: { t: ttl },
      hasData: true,
      rewriteArguments: withDataAndAcl,
    },
    set: {
      usage: '[-s] [-b] [-v VERSION] PATH DATA',
      command: ['set'],
      formats: { b: fromBase64 },
      options: { v: version },
      hasStatSwitch: true,
      hasData: true,
      rewriteArguments: withData,
    },
    get: { usage: '[-s] [-w] [-b|-x] PATH', command: ['get'], formats: { b: toBase64, x: toHexDump }, watch: 'data' },
    stat: { usage: '[-w] PATH', command: ['stat'], watch: 'existence' },
    ls: { usage: '[-s] [-w] [-R] PATH', command: ['ls'], hasStatSwitch: true, watch: 'children' },
    config: {
      usage: '[-c] [-s] [-w]',
      command: ['get'],
      serverPath: '/zookeeper/config',
      formats: { c: toClientConfig },
      watch: 'data',
    },
    delete: { usage: '[-v VERSION] PATH', command: ['rm'], options: { v: version }, rewriteArguments: withVersion },
    deleteall: REMOVE_TREE,
    rmr: REMOVE_TREE,
    getAcl: { usage: '[-s] PATH', command: ['acl', 'get'], hasStatSwitch: true },
    setAcl: {
      usage: '[-s] [-v VERSION] [-R] PATH ACL',
      command: ['acl', 'set'],
      switches: { R: ['--recursive'] },
      options: { v: version },
      hasStatSwitch: true,
      rewriteArguments: (args) => textsOf(args).map((text, index) => (index === 1 ? withoutAuthIds(text) : text)),
    },
    setquota: {
      usage: '-n|-b|-N|-B LIMIT PATH',
      command: ['quota', 'set'],
      options: { n: renamed('--count'), b: renamed('--bytes'), N: renamed('--hard-count'), B: renamed('--hard-bytes') },
    },
    listquota: { usage: 'PATH', command: ['quota', 'get'] },
    delquota: {
      usage: '[-n|-b|-N|-B] PATH',
      command: ['quota', 'rm'],
      switches: { n: ['--count'], b: ['--bytes'], N: ['--hard-count'], B: ['--hard-bytes'] },
    },
  }),
);

const USE_WATCH = 'To see changes until Ctrl-C: watch PATH [--recursive]';

/** What to use instead of the commands of zkCli.sh that the shell does not have, by their names in lower case. */
export const REPLACEMENTS: ReadonlyMap<string, string> = new Map([
  ['reconfig', 'To add or remove members of an ensemble of zkd, run outside the shell: zkd cluster up NAME --size N'],
  ['addwatch', USE_WATCH],
  ['removewatches', 'A watch from -w ends after one change, or with the session'],
  ['printwatches', USE_WATCH],
  ['redo', 'Press the Up key to repeat a line'],
  ['ls2', 'ls -s PATH'],
]);

/** Returns the commands that a line stands for. A line without any spelling of zkCli.sh is returned as it is. */
export function translate(line: readonly Word[], takesValue: TakesValue): Translation[] {
  const [name = '', ...rest] = textsOf(line);
  const spelling = SPELLINGS.get(name);
  if (!spelling) return [{ words: [name, ...rest] }];
  const options = readOptions(line.slice(1), spelling, takesValue);
  const { args, flags, hasStat, convertData } = options;
  const rewritten = (spelling.rewriteArguments ?? textsOf)(args);
  const data = spelling.hasData ? findDataWithDash(args, rewritten) : undefined;
  const words = [...spelling.command, ...(data === undefined ? rewritten : rewritten.toSpliced(1, 1)), ...flags];
  const isUnaskedInZkCli = spelling === REMOVE_TREE || name === 'setAcl' || name === 'delquota';
  const translation: Translation = {
    words,
    data,
    isUnaskedInZkCli,
    convertData,
    path: args[0],
    watch: watchScopeOf(spelling, options),
    ignoresChroot: spelling.serverPath !== undefined,
  };
  if (!hasStat) return [translation];
  const format = flags.filter((flag) => flag === '--json');
  return [translation, { words: ['stat', args[0]?.text ?? '.', ...format] }];
}

/**
 * Throws `usage` for a quoted word of `create` or `set` that would be taken for a flag. The user most likely means it
 * as data, and `create PATH "--json"` would succeed without it.
 */
export function rejectQuotedFlags([name, ...rest]: readonly Word[]): void {
  if (!SPELLINGS.get(name?.text ?? '')?.hasData) return;
  for (const { text, source } of rest) {
    if (text === '--') return;
    if (!looksLikeFlag(text) || source.startsWith('-')) continue;
    throw new ZkdError('usage', 'Data that starts with a dash requires "--" before it', {
      suggestions: [`${name?.text} PATH -- DATA`],
    });
  }
}

/** Returns the data if it starts with a dash. Throws `usage` if another argument after "--" does, or is left over. */
function findDataWithDash(args: readonly Word[], rewritten: readonly string[]): string | undefined {
  const [, data] = rewritten;
  const hasDash = data !== undefined && looksLikeFlag(data);
  const hasExtraArgument = hasDash && rewritten.length > 2 && rewritten[2] !== '--acl';
  if (hasExtraArgument || args.some(({ text }, index) => index !== 1 && looksLikeFlag(text))) {
    throw new ZkdError('usage', 'Only the path, the data and an ACL can follow "--"', {
      suggestions: ['Put the flags before "--", and quote data that has spaces'],
    });
  }
  return hasDash ? data : undefined;
}

function watchScopeOf({ watch }: Spelling, { hasWatch, flags }: ParsedOptions): WatchScope | undefined {
  if (!hasWatch) return undefined;
  const isRecursive = flags.some((flag) => ['-R', '-r', '--recursive'].includes(flag));
  return watch === 'children' && isRecursive ? 'tree' : watch;
}

/** Whether a word asks for a watch. Before ZooKeeper 3.5, that was an argument after the path. */
const isWatchOption = (text: string, earlierArgs: readonly Word[]): boolean =>
  text === '-w' || (earlierArgs.length === 1 && (text === 'watch' || text === 'true'));

/** Separates the arguments from the flags, and replaces the options of zkCli.sh. zkd's own flags are kept. */
function readOptions(words: readonly Word[], spelling: Spelling, takesValue: TakesValue): ParsedOptions {
  const { command, switches = {}, options = {}, formats = {}, serverPath } = spelling;
  const args: Word[] = serverPath === undefined ? [] : [{ text: serverPath, source: serverPath }];
  const flags: string[] = [];
  const parsed: ParsedOptions = { args, flags, hasStat: false, hasWatch: false };
  const remaining = [...words];
  for (let word = remaining.shift(); word; word = remaining.shift()) {
    const { text } = word;
    const letter = text.length === 2 ? text.slice(1) : '';
    const option = options[letter];
    if (spelling.watch && isWatchOption(text, args)) parsed.hasWatch = true;
    else if (!looksLikeFlag(text)) args.push(word);
    else if (text === '--' && spelling.hasData) args.push(...remaining.splice(0));
    else if (text === '-s' && spelling.hasStatSwitch) parsed.hasStat = true;
    else if (formats[letter]) parsed.convertData = formats[letter];
    else if (option) flags.push(...option(takeValue(text, remaining)));
    else if (takesValue(command, text)) flags.push(text, takeValue(text, remaining));
    else flags.push(...(switches[letter] ?? [text]));
  }
  return parsed;
}

function takeValue(flag: string, remaining: Word[]): string {
  const value = remaining.shift();
  if (!value) throw new ZkdError('usage', `Flag ${flag} expects a value`, { suggestions: ['help'] });
  return value.text;
}
