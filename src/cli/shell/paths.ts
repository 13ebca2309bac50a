/** Resolves the paths on a line of the shell against its current znode. */
import { existsSync, statSync } from 'node:fs';
import type { Arg, ArgInput } from '@oclif/core/interfaces';
import { ZkdError } from '../../errors.js';
import { joinPath } from '../../zookeeper/index.js';
import { parseNodePath } from '../flags/znode/znode.js';
import type { Invocation } from '../input/invocation.js';
import { hasUnquotedBackslash, type Word } from './words.js';

/** The names of the arguments of `znode` commands that take the path of a znode. */
export const PATH_ARGUMENTS: readonly string[] = ['path', 'from', 'to', 'a', 'b'];

/**
 * Returns the absolute form of a path, without "." and "..". It keeps what makes a path invalid, such as "//", so that
 * the command reports it. In particular, an empty path does not become the current znode.
 */
export function resolvePath(currentPath: string, path: string): string {
  if (path === '') return path;
  const absolute = path.startsWith('/') ? path : joinPath(currentPath, path);
  const names: string[] = [];
  for (const name of absolute.slice(1).split('/')) {
    if (name === '..') names.pop();
    else if (name !== '.') names.push(name);
  }
  return `/${names.join('/')}`;
}

/** Returns the znode that an argument names. Throws `usage` if the path is invalid. */
export const resolveNodePath = (currentPath: string, input: string): string =>
  parseNodePath(resolvePath(currentPath, input));

/**
 * Throws `usage` if a command would change a whole tree without a question, through a path that may name the wrong
 * znode. The command itself rejects a trailing slash.
 */
export function checkUnaskedPath(word: Word, { isExplicit }: Invocation): void {
  if (!isExplicit('recursive') || !isExplicit('yes')) return;
  const { text } = word;
  const reject = (problem: string, suggestion: string): never => {
    throw new ZkdError('usage', `Cannot change a whole tree through a path that ${problem}: ${word.source}`, {
      details: { reason: 'invalid-path', path: text },
      suggestions: [suggestion],
    });
  };
  if (hasUnquotedBackslash(word)) reject('has an unquoted backslash', 'Write the exact path in single quotes');
  const dots = text.split('/').find((name) => name === '.' || name === '..');
  if (dots !== undefined) reject(`contains "${dots}"`, 'Use the absolute path of the znode');
}

/** Returns the definitions of a command's arguments, changed so that its znode paths start at the current znode. */
export function withRelativePaths(args: ArgInput, { command, isExplicit }: Invocation, currentPath: string): ArgInput {
  const adapt = (name: string, argument: Arg<unknown>): Arg<unknown> => {
    if (command === 'znode diff') return { ...argument, parse: async (input) => resolveTreeOrFile(currentPath, input) };
    if (!PATH_ARGUMENTS.includes(name)) return argument;
    return {
      ...argument,
      ...(argument.default === '/' && { default: currentPath }),
      parse: async (input, ...rest) => {
        const path = (await argument.parse(resolvePath(currentPath, input), ...rest)) as string;
        // As in zkCli.sh, `create -s /queue/` creates a child whose name is only the number.
        const isNumberedChild = isExplicit('sequential') && input.endsWith('/') && path !== '/';
        return isNumberedChild ? `${path}/` : path;
      },
    };
  };
  return Object.fromEntries(
    Object.entries(args).map(([name, argument]) => [name, adapt(name, argument as Arg<unknown>)]),
  );
}

/** Resolves an argument of `diff`, which is an export if a file has that name, and otherwise a znode. */
function resolveTreeOrFile(currentPath: string, input: string): string {
  if (input === '-' || input.startsWith('file:')) return input;
  const isFile = !input.startsWith('/') && existsSync(input) && !statSync(input).isDirectory();
  return isFile ? input : resolvePath(currentPath, input);
}
