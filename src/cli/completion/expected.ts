/** Determines the possible completions at the cursor of a command line, without querying the engine. Pure. */
import {
  findCommand,
  findFlag,
  parseLine,
  type Surface,
  type SurfaceCommand,
  type SurfaceFlag,
  type ParsedLine,
} from './line.js';

/** A possible completion, with its description. */
export interface Candidate {
  readonly value: string;
  readonly description: string;
}

/**
 * What can complete the word at the cursor. The type `words` means one of the listed words. `ensemble` and `member`
 * mean a name or an id that the engine knows. `file` and `folder` mean a path, which the shell completes itself.
 * `prefix` is the fixed part of the word (`--cluster=`), and `partial` is the part between the prefix and the cursor.
 */
export type Expectation = { readonly prefix: string; readonly partial: string; readonly line: ParsedLine } & (
  | { readonly type: 'words'; readonly words: readonly Candidate[] }
  | { readonly type: 'ensemble' | 'member' | 'file' | 'folder' }
);

type CandidateSource = Exclude<Expectation['type'], 'words'> | readonly Candidate[];

const EMPTY_LINE: ParsedLine = { args: [], flags: new Map(), pending: undefined, isChild: false };
/** The commands whose NAME argument must be a new name, so existing ensembles are not offered. */
const COMMANDS_WITH_NEW_NAME = ['cluster:run'];
const HELP: Candidate = { value: '--help', description: 'Show the help.' };
const VERSION: Candidate = { value: '--version', description: 'Print the version.' };

/** Returns what can complete the last of these words, which is the partial word at the cursor. */
export function expectationAt(surface: Surface, words: readonly string[]): Expectation {
  const previousWords = words.slice(0, -1);
  const partial = words.at(-1) ?? '';
  const match = findCommand(surface, previousWords);
  if (!match) {
    const source = partial.startsWith('-') ? globalFlags(previousWords) : nextWords(surface, previousWords);
    return toExpectation(source, '', partial, EMPTY_LINE);
  }
  const { command, rest } = match;
  const line = parseLine(command, rest);
  if (line.isChild) return toExpectation(command.takesChild ? 'file' : [], '', partial, line);
  if (line.pending) return toExpectation(valuesOf(line.pending, line), '', partial, line);
  const equalsIndex = partial.startsWith('--') ? partial.indexOf('=') : -1;
  if (equalsIndex !== -1) {
    const { flag } = findFlag(command, partial);
    const source = flag?.type === 'option' ? valuesOf(flag, line) : [];
    return toExpectation(source, partial.slice(0, equalsIndex + 1), partial.slice(equalsIndex + 1), line);
  }
  const source = partial.startsWith('-') ? flagsOf(command, line) : argumentOf(surface, command, line);
  return toExpectation(source, '', partial, line);
}

function toExpectation(source: CandidateSource, prefix: string, partial: string, line: ParsedLine): Expectation {
  if (typeof source === 'string') return { type: source, prefix, partial, line };
  return { type: 'words', words: source, prefix, partial, line };
}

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
  return [...words, HELP];
}

/**
 * Returns the kind of values that a flag takes, derived from its name or its help value. Lower-case words in a help
 * value are literal values (`PORT|auto`).
 */
function valuesOf({ name, options, helpValue }: SurfaceFlag, line: ParsedLine): CandidateSource {
  if (name === 'cluster') return 'ensemble';
  if (name === 'member') return 'member';
  const help = (typeof helpValue === 'string' ? helpValue : '').split('|');
  if (name === 'file' || help.includes('FILE')) return 'file';
  if (help.includes('DIR')) return 'folder';
  const usedValues = line.flags.get(name) ?? [];
  const values = options ?? help.filter((word) => /^[a-z][a-z-]*$/.test(word));
  return toCandidates(values.filter((value) => !usedValues.includes(value)));
}

const toCandidates = (values: readonly string[]): readonly Candidate[] =>
  values.map((value) => ({ value, description: '' }));

function argumentOf(surface: Surface, command: SurfaceCommand, line: ParsedLine): CandidateSource {
  if (command.id === 'help') return findCommand(surface, line.args) ? [] : nextWords(surface, line.args);
  const argument = Object.values(command.args)[line.args.length];
  if (argument?.options) return toCandidates(argument.options);
  const isEnsemble = argument?.name === 'name' && command.id.startsWith('cluster:');
  return isEnsemble && !COMMANDS_WITH_NEW_NAME.includes(command.id) ? 'ensemble' : [];
}
