/** Completes the commands, flags and paths of a line when the user presses Tab. */
import { readdir } from 'node:fs/promises';
import type { CompleterResult } from 'node:readline';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { isOneLine } from '../../runtime/text/encode-text.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { expectationAt } from '../completion/expected.js';
import { parseLine, type SurfaceCommand } from '../completion/line.js';
import { completePath } from '../completion/znode-paths.js';
import { BUILTINS } from './builtins.js';
import type { Catalog } from './catalog.js';
import { PATH_ARGUMENTS, resolvePath } from './paths.js';
import { escapeInWord, splitPartialLine, type PartialWord } from './words.js';
import { SPELLINGS } from './zkcli.js';

export interface CompletionContext {
  readonly catalog: Catalog;
  /** Undefined while the shell has no connection. */
  readonly session: ZooKeeperSession | undefined;
  readonly currentPath: string;
}

/** The keyboard is blocked while Tab waits. */
const COMPLETION_TIMEOUT_MS = 2000;

/** Returns the candidates for the end of `line`, and the text that they replace. Never rejects. */
export async function completeLine(line: string, context: CompletionContext): Promise<CompleterResult> {
  const { words, partial } = splitPartialLine(line);
  const finding = findCandidates(words, partial.text, context).catch(ignoreError('Tab stays silent'));
  const found = (await waitAtMost(COMPLETION_TIMEOUT_MS, finding)) ?? [];
  const candidates = found.filter((candidate) => candidate.startsWith(partial.text) && isOneLine(candidate));
  return toCompletions(candidates, partial);
}

/** Continues the word as the user has quoted it. The list shows only the last name of each path. */
function toCompletions(candidates: readonly string[], { text, source, quote }: PartialWord): CompleterResult {
  const typed = source.slice(source.lastIndexOf('/') + 1);
  // Candidates that differ in an escaped character leave its backslash at the end of the line.
  const hasOpenEscape = quote === '' && /(?<!\\)(\\\\)*\\$/.test(source);
  const start = hasOpenEscape ? typed.slice(0, -1) : typed;
  const completions = candidates.map((candidate) => {
    const isFinished = candidates.length === 1 && !candidate.endsWith('/');
    return `${start}${escapeInWord(candidate.slice(text.length), quote)}${isFinished ? `${quote} ` : ''}`;
  });
  return [completions.filter((completion) => completion.startsWith(typed)), typed];
}

async function findCandidates(
  words: readonly string[],
  partial: string,
  context: CompletionContext,
): Promise<string[]> {
  const { catalog } = context;
  const [name, ...rest] = words;
  if (name === undefined || (name === 'help' && rest.length === 0)) return commandNames(catalog);
  const builtin = name === 'history' ? undefined : BUILTINS.get(name);
  if (builtin) return builtin.args[rest.length] === '[PATH]' ? completeNodePath(partial, context) : [];
  const spelling = SPELLINGS.get(name);
  // The values of zkCli's options are no arguments.
  const isZkCliOption = (word = ''): boolean => /^-\w$/.test(word) && word.slice(1) in { ...spelling?.options };
  if (isZkCliOption(rest.at(-1))) return [];
  const ownWords = rest.filter((word, index) => !isZkCliOption(word) && !isZkCliOption(rest[index - 1]));
  const commandWords = [...(spelling?.command ?? [name]), ...ownWords];
  const expected = expectationAt(catalog, [...commandWords, partial]);
  const found = catalog.find(commandWords);
  const argument = found && !partial.startsWith('-') ? argumentAt(found.command, found.rest) : undefined;
  if (argument !== undefined && PATH_ARGUMENTS.includes(argument)) return completeNodePath(partial, context);
  if (expected.type === 'words' && argument !== 'file')
    return expected.words.map(({ value }) => `${expected.prefix}${value}`);
  const isFile = argument === 'file' || expected.type === 'file' || expected.type === 'folder';
  return isFile && expected.prefix === '' ? completeFile(partial) : [];
}

function commandNames({ commands }: Catalog): string[] {
  const names = commands.map(({ id }) => id.replace(/:.*/, ''));
  return [...new Set([...names, ...BUILTINS.keys(), ...SPELLINGS.keys()])].sort();
}

/** Returns the name of the argument that follows these words. */
function argumentAt(command: SurfaceCommand, words: readonly string[]): string | undefined {
  const { args, pending, isChild } = parseLine(command, words);
  return pending || isChild ? undefined : Object.keys(command.args)[args.length];
}

async function completeNodePath(partial: string, { session, currentPath }: CompletionContext): Promise<string[]> {
  if (!session) return [];
  const nameIndex = partial.lastIndexOf('/') + 1;
  const typedParent = partial.slice(0, nameIndex);
  const partialName = partial.slice(nameIndex);
  if (partialName === '..') return [`${partial}/`];
  const parent = resolvePath(currentPath, typedParent || '.').replace(/\/?$/, '/');
  const paths = await completePath(session, `${parent}${partialName}`);
  return paths.map((path) => `${typedParent}${path.slice(parent.length)}`);
}

async function completeFile(partial: string): Promise<string[]> {
  const folder = partial.slice(0, partial.lastIndexOf('/') + 1);
  const entries = await readdir(folder || '.', { withFileTypes: true });
  return entries.map((entry) => `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`);
}
