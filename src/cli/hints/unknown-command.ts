/** Builds the error for an unknown command. */
import { ZkdError } from '../../errors.js';
import { findSimilarCommands } from '../../runtime/text/similar-words.js';
import { withoutValue } from '../failure.js';
import { COMMAND_ALIASES, COMMAND_HINTS } from './table/commands.js';

/** The part of oclif's configuration that lists commands and topics. */
interface KnownCommands {
  readonly commands: readonly { readonly id: string; readonly hidden?: boolean }[];
  readonly topics: readonly { readonly name: string }[];
}

const withSpaces = (id: string): string => id.replaceAll(':', ' ');

/**
 * Returns the error for an unknown command, with hints or else with similar commands. `input` may include arguments.
 * The error echoes an argument only if it is a path, because data and credentials may be secrets.
 */
export function unknownCommand(input: string, { commands, topics }: KnownCommands): ZkdError {
  const enclosing = topics.map(({ name }) => withSpaces(name)).filter((name) => input.startsWith(`${name} `));
  const topic = enclosing.toSorted((a, b) => b.length - a.length)[0] ?? '';
  const [word = '', argument] = input.slice(topic.length).trim().split(' ');
  const path = argument?.startsWith('/') ? argument : '';
  const known = commands.filter(({ hidden }) => !hidden).map(({ id }) => withSpaces(id));
  const similar = findSimilarCommands(input, known).map((command) => `zkd ${command}`);
  const hints = findHints(topic, word);
  // Without a path, `zkd ls` may also mean `zkd cluster ls`.
  const sameName = similar.filter((command) => path === '' && command.endsWith(` ${word}`));
  const others = sameName.filter((command) => !hints.some((hint) => hint.includes(command)));
  const suggestions = hints.length > 0 ? [...others, ...hints] : similar;
  const displayed = ['zkd', topic, withoutValue(word), path].filter(Boolean).join(' ');
  return new ZkdError('usage', `Unknown command: ${displayed}`, {
    suggestions: [...suggestions, topic ? `zkd ${topic} --help` : 'zkd --help'],
  });
}

/** Without a hint, an alias whose arguments do not fit suggests the command that it stands for. */
function findHints(topic: string, input: string): string[] {
  const name = withoutValue(input).toLowerCase();
  const isName = (word: string): boolean => word.toLowerCase() === name;
  const hints = COMMAND_HINTS.filter(({ topics, words }) => topics.includes(topic) && words.some(isName));
  if (hints.length > 0) return hints.flatMap(({ suggestions }) => suggestions);
  const alias = COMMAND_ALIASES.find(({ spelling }) => spelling.toLowerCase() === `${topic} ${name}`.trim());
  return alias ? [`zkd ${alias.replacement}`] : [];
}
