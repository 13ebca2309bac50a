/** Determines the possible completions at the cursor of a command line, without querying anything. Pure. */
import { HELP_TOPICS } from '../help/topics.js';
import {
  findCommand,
  findFlag,
  parseLine,
  type Surface,
  type SurfaceCommand,
  type SurfaceFlag,
  type ParsedLine,
} from './line.js';
import { hasEnsembleArgument } from '../flags/target/names.js';

/** A possible completion, with its description. */
export interface Candidate {
  readonly value: string;
  readonly description: string;
}

/**
 * What can complete the word at the cursor. The type `words` means one of the listed words. `ensemble` and `member`
 * mean a name or an id that the engine knows, `remote` the name of a remote, and `target` an ensemble or a remote.
 * `znode` means the path of a znode, and `other-znode` one on the side that the `--to-*` flags select. `file` and
 * `folder` mean a path that the shell completes itself.
 *
 * `prefix` is the fixed part of the word (`--cluster=`), and `partial` is the part between the prefix and the cursor.
 */
export type Expectation = { readonly prefix: string; readonly partial: string; readonly line: ParsedLine } & (
  | { readonly type: 'words'; readonly words: readonly Candidate[] }
  | { readonly type: 'znode' | 'other-znode'; readonly command: SurfaceCommand }
  | { readonly type: 'ensemble' | 'remote' | 'target' | 'member' | 'file' | 'folder' }
);

type CandidateSource = Exclude<Expectation['type'], 'words'> | readonly Candidate[];

const EMPTY_LINE: ParsedLine = { args: [], flags: new Map(), pending: undefined, isChild: false };
/** The commands whose NAME argument is not an existing ensemble. */
const COMMANDS_WITH_OTHER_NAME = ['cluster:run'];
/** What the arguments with these names are. */
const ARGUMENT_SOURCES: ReadonlyMap<string, CandidateSource> = new Map([
  ['path', 'znode'],
  ['from', 'znode'],
  ['to', 'other-znode'],
  ['a', 'znode'],
  ['b', 'other-znode'],
  ['file', 'file'],
  ['template', 'file'],
  ['remote', 'remote'],
  ['member', 'member'],
]);
const ZNODE_FLAGS = ['root', 'registry'];
const HELP: Candidate = { value: '--help', description: 'Show the help.' };
const HELP_ALL: Candidate = { value: '--help-all', description: 'Show the help with all flags and exit codes.' };
const VERSION: Candidate = { value: '--version', description: 'Print the version.' };

/** Returns what can complete the last of these words, which is the partial word at the cursor. */
export function expectationAt(surface: Surface, words: readonly string[]): Expectation {
  const previousWords = words.slice(0, -1);
  const partial = words.at(-1) ?? '';
  const match = findCommand(surface, previousWords);
  if (!match) {
    const candidates = partial.startsWith('-') ? globalFlags(previousWords) : nextWords(surface, previousWords);
    return { type: 'words', words: candidates, prefix: '', partial, line: EMPTY_LINE };
  }
  const { command, rest } = match;
  const line = parseLine(command, rest);
  const expect = (source: CandidateSource, prefix = ''): Expectation =>
    toExpectation(source, command, { prefix, partial: partial.slice(prefix.length), line });
  if (line.isChild) return expect(command.takesChild ? 'file' : []);
  if (line.pending) return expect(valuesOf(command, line.pending, line));
  const equalsIndex = partial.startsWith('--') ? partial.indexOf('=') : -1;
  if (equalsIndex !== -1) {
    const { flag } = findFlag(command, partial);
    return expect(flag?.type === 'option' ? valuesOf(command, flag, line) : [], partial.slice(0, equalsIndex + 1));
  }
  if (partial.startsWith('-')) return expect(flagsOf(command, line));
  // `znode diff` takes everything but an absolute path as an export file.
  if (command.id === 'znode:diff' && /^[^/]/.test(partial)) return expect('file');
  return expect(argumentOf(surface, command, line));
}

function toExpectation(
  source: CandidateSource,
  command: SurfaceCommand,
  position: Pick<Expectation, 'prefix' | 'partial' | 'line'>,
): Expectation {
  if (typeof source !== 'string') return { type: 'words', words: source, ...position };
  if (source !== 'znode' && source !== 'other-znode') return { type: source, ...position };
  return takesAnyServers(command) ? { type: source, command, ...position } : { type: 'words', words: [], ...position };
}

/** Whether the command has `--docker`. Such a command also accepts a remote. */
const takesAnyServers = (command: SurfaceCommand): boolean => 'docker' in command.flags;

const targetsOf = (command: SurfaceCommand): CandidateSource => (takesAnyServers(command) ? 'target' : 'ensemble');

const globalFlags = (previousWords: readonly string[]): readonly Candidate[] =>
  previousWords.length === 0 ? [HELP, VERSION] : [HELP];

/** Returns the topics and commands that can follow these words. */
function nextWords(surface: Surface, previousWords: readonly string[]): readonly Candidate[] {
  const topic = previousWords.map((word) => `${word}:`).join('');
  const next = new Map<string, string>();
  for (const { id, hidden, summary = '' } of surface.commands) {
    if (hidden || !id.startsWith(topic)) continue;
    const [word = '', ...deeper] = id.slice(topic.length).split(':');
    const text =
      deeper.length === 0 ? summary : surface.topics.find(({ name }) => name === `${topic}${word}`)?.description;
    if (!next.has(word) || deeper.length === 0) next.set(word, text ?? '');
  }
  return [...next].map(([value, description]) => ({ value, description }));
}

/** Returns the long names of the command's flags, except those that are already used and cannot be repeated. */
function flagsOf(command: SurfaceCommand, line: ParsedLine): readonly Candidate[] {
  const available = Object.values(command.flags).filter(
    ({ name, hidden, multiple }) => !hidden && (multiple || !line.flags.has(name)),
  );
  const words = available.flatMap(({ name, allowNo, summary, description }) => {
    const text = summary ?? description ?? '';
    const candidate = { value: `--${name}`, description: text };
    return allowNo ? [candidate, { value: `--no-${name}`, description: `Turn off --${name}: ${text}` }] : [candidate];
  });
  return [...words, HELP, HELP_ALL];
}

/**
 * Returns the kind of values that a flag takes, derived from its name or its help value. Lower-case words in a help
 * value are literal values (`PORT|auto`).
 */
function valuesOf(command: SurfaceCommand, flag: SurfaceFlag, line: ParsedLine): CandidateSource {
  const { name, options, helpValue } = flag;
  if (name === 'cluster' || name === 'to-cluster') return targetsOf(command);
  if (ZNODE_FLAGS.includes(name)) return 'znode';
  if (name === 'member') return 'member';
  const help = (typeof helpValue === 'string' ? helpValue : '').split('|');
  if (name === 'file' || help.includes('FILE')) return 'file';
  if (help.includes('DIR') || help.includes('FOLDER')) return 'folder';
  const usedValues = line.flags.get(name) ?? [];
  const values = options ?? help.filter((word) => /^[a-z][a-z-]*$/.test(word));
  return toCandidates(values.filter((value) => !usedValues.includes(value)));
}

const toCandidates = (values: readonly string[]): readonly Candidate[] =>
  values.map((value) => ({ value, description: '' }));

/** Returns what can follow `zkd help` and these words. */
function helpSubjects(surface: Surface, words: readonly string[]): readonly Candidate[] {
  if (findCommand(surface, words)) return [];
  const topics = words.length === 0 ? HELP_TOPICS : [];
  return [...nextWords(surface, words), ...topics.map(({ name, summary }) => ({ value: name, description: summary }))];
}

function argumentOf(surface: Surface, command: SurfaceCommand, line: ParsedLine): CandidateSource {
  if (command.id === 'help') return helpSubjects(surface, line.args);
  const all = Object.values(command.args);
  const argument = all[line.args.length] ?? all.find(({ multiple }) => multiple);
  if (!argument) return [];
  if (argument.options) return toCandidates(argument.options);
  const isEnsemble = argument.name === 'name' && hasEnsembleArgument(command.id);
  if (isEnsemble && !COMMANDS_WITH_OTHER_NAME.includes(command.id)) return targetsOf(command);
  return ARGUMENT_SOURCES.get(argument.name) ?? [];
}
