/** Looks up a command in the generated table. Unlike oclif's manifest, it is small and part of the build. Pure. */
import table from './commands.json' with { type: 'json' };
import type { CommandGroup, CommandRow, TargetFlagNames } from './create.js';

export interface CommandFacts extends CommandRow, TargetFlagNames {
  /** The words of the command's name, such as `znode`, `acl` and `get`. */
  readonly nameWords: readonly string[];
}

/** Returns the command with the longest name that the words start with. */
export function findCommandFacts(words: readonly string[]): CommandFacts | undefined {
  // The build loads the table at its first use, so it must not be read at the top of a module.
  const groups: readonly CommandGroup[] = table.groups;
  const matches = groups.flatMap(listCommands).filter(({ nameWords }) => startsWith(words, nameWords));
  return matches.toSorted((a, b) => b.nameWords.length - a.nameWords.length)[0];
}

/** Returns whether a command makes changes if it gets these arguments. */
export function makesChanges({ changes }: CommandRow, args: readonly string[]): boolean {
  if (typeof changes === 'boolean') return changes;
  const flags = args.map((word) => word.split('=')[0]);
  return changes.some((name) => flags.includes(`--${name}`));
}

/** Returns whether a variable sets a flag of any command. */
export const isFlagVariable = (name: string): boolean => table.variables.includes(name);

function listCommands({ commands, ...targetFlags }: CommandGroup): CommandFacts[] {
  return Object.entries(commands).flatMap(([name, row]) =>
    row ? [{ ...targetFlags, ...row, nameWords: name.split(' ') }] : [],
  );
}

const startsWith = (words: readonly string[], start: readonly string[]): boolean =>
  start.every((word, index) => words[index] === word);
