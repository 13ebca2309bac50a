/** Renders suggested commands as lines of `znode shell`. Pure. */
import type { CommandLine, Suggestion } from '../../runtime/text/suggestion.js';

const runsInShell = (command: CommandLine): boolean =>
  command[0] === 'zkd' && command[1] === 'znode' && !command.includes('--connect') && !command.includes('--super-user');

/**
 * Returns the text of a suggestion whose command can be entered in the shell. Returns undefined for all others, such as
 * those with a pipe or a variable.
 */
export function suggestInShell(suggestion: Suggestion): string | undefined {
  if (typeof suggestion === 'string' || !suggestion.commands.every(runsInShell)) return undefined;
  const needsSystemShell = suggestion.parts.some((part) => typeof part === 'string' && /[|<>]|^[A-Z_]+=/.test(part));
  if (needsSystemShell) return undefined;
  return suggestion.mapCommands((command) => command.slice(2)).toString();
}
