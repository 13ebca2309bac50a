/** Finds a user's command without `--` before oclif looks for `--help`, which may belong to that command. */
import { findCommandFacts } from '../command-table/find.js';
import { resolveFlagAliases } from '../hints/flag-aliases.js';
import { acceptsBareCommand, isCommand } from '../hints/table/scope.js';
import type { FlagDefinitions } from './invocation.js';

const requiresSeparator = isCommand('cluster drill', 'cluster exec', 'cluster run', 'config exec', 'znode watch');

/** Returns the line with `--` before the user's command. `loadFlags` returns the flags of the command with a name. */
export function separateUsersCommand(
  line: readonly string[],
  loadFlags: (nameWords: readonly string[]) => FlagDefinitions,
): readonly string[] {
  const nameWords = findCommandFacts(line)?.nameWords ?? [];
  const command = nameWords.join(' ');
  const summary = { name: command, flags: [] };
  if (!acceptsBareCommand(summary) && !requiresSeparator(summary)) return line;
  const end = line.includes('--') ? line.indexOf('--') : line.length;
  const call = { command, flags: loadFlags(nameWords), child: end < line.length ? line.slice(end + 1) : undefined };
  const { child, operands } = resolveFlagAliases(line.slice(nameWords.length, end), call);
  if (child !== undefined && child !== call.child) return line.toSpliced(line.length - child.length, 0, '--');
  // After a second argument, the line is wrong, and `--help` may be meant for that program. It must not hide the error.
  const beforeHelp = operands.slice(0, Math.max(0, operands.findIndex(isHelpFlag)));
  const hasProgram = beforeHelp.filter((word) => !word.startsWith('-')).length > 1;
  return hasProgram ? line.filter((word, index) => index >= end || !isHelpFlag(word)) : line;
}

const isHelpFlag = (word: string): boolean => ['--help', '--help-all', '-h'].includes(word);
