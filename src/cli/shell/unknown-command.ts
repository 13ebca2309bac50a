/** Explains a line that starts with no command of the shell. */
import { ZkdError } from '../../errors.js';
import { findSimilarWords } from '../../runtime/text/similar-words.js';
import { BUILTINS } from './builtins.js';
import { nameOf, type Catalog } from './catalog.js';
import { REPLACEMENTS, SPELLINGS } from './zkcli.js';

/** The commands of a system shell or of zk_shell that have another name here. */
const HABITS: ReadonlyMap<string, string> = new Map([
  ['cat', 'get PATH'],
  ['mkdir', 'create PATH --parents'],
  ['touch', 'create PATH'],
  ['grep', 'find PATH --data REGEX'],
  ['mirror', 'cp FROM TO --mode mirror --prune'],
]);

export function unknownCommandError([name = '']: readonly string[], catalog: Catalog): ZkdError {
  const lowerName = name.toLowerCase();
  const replacement = REPLACEMENTS.get(lowerName);
  if (replacement) return new ZkdError('usage', `zkCli's "${name}" is not supported`, { suggestions: [replacement] });
  const names = [...new Set([...catalog.commands.map(nameOf), ...BUILTINS.keys(), ...SPELLINGS.keys()])];
  const subcommands = names.filter((candidate) => candidate.startsWith(`${name} `));
  if (subcommands.length > 0)
    return new ZkdError('usage', `"${name}" requires one of its subcommands`, { suggestions: subcommands });
  const lowerNames = names.map((candidate) => candidate.toLowerCase());
  const similar = findSimilarWords(lowerName, lowerNames).flatMap((word) => names[lowerNames.indexOf(word)] ?? []);
  const habit = HABITS.get(lowerName);
  // Anything but a plain word may be a password, or contain one.
  const message = /^[a-z_-]{1,24}$/i.test(name) ? `Unknown command: ${name}` : 'Unknown command';
  return new ZkdError('usage', message, { suggestions: [...(habit ? [habit] : similar), 'help'] });
}
