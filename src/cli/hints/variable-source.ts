/** Names the variables behind a rejected value, because the user does not see them on the command line. Pure. */
import { maskValue } from '../../runtime/text/encode-text.js';
import type { Failure } from '../failure.js';
import type { UsedVariable } from '../input/invocation.js';
import { maskCredentials } from '../../runtime/text/credentials.js';

/** Messages also name these flags as a remedy, so a mention does not mean that the error is about their value. */
const REMEDY_FLAGS = ['connect', 'cluster', 'to-connect', 'to-cluster'];

/** Adds the variables that a usage error is about to its message. These have the flag or the value that it names. */
export function withVariableSources<Text>(
  failure: Failure<Text>,
  error: Error,
  { variables, argv }: { readonly variables: readonly UsedVariable[]; readonly argv: readonly string[] },
): Failure<Text> {
  const { message } = failure;
  // oclif's parser starts its message with the flag whose value was rejected.
  const rejectedFlag = /^Parsing --(\S+)/.exec(error.message)?.[1];
  const mentionedFlags = Array.from(message.matchAll(/(?<![\w-])--([\w-]+)/g), ([, flag]) => flag);
  const isSource = ({ flag, value }: UsedVariable): boolean => {
    if (rejectedFlag !== undefined) return flag === rejectedFlag;
    if (mentionedFlags.includes(flag) && !REMEDY_FLAGS.includes(flag)) return true;
    // The message is more likely about the same value on the command line.
    if (argv.some((word) => word === value || word.endsWith(`=${value}`))) return false;
    const shownValues = [value, maskValue(value), maskCredentials(value)];
    // Node's errors put a path in single quotes.
    const quotations = [...shownValues.map((shown) => JSON.stringify(shown)), `'${value}'`];
    return quotations.some((text) => message.includes(text));
  };
  const sources = variables.filter((variable) => isSource(variable) && !message.includes(variable.name));
  if (sources.length === 0) return failure;
  const notes = sources.map(({ flag, name }) => `--${flag} is set by ${name}`);
  return { ...failure, message: `${message} (${notes.join(', ')})` };
}
