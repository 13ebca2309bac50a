/** Finds the pointers for the flags and arguments that a command has rejected. */
import { messageOf } from '../../errors.js';
import { isParseError, unknownFlagsOf, withoutValue, type Pointers } from '../failure.js';
import { ARGUMENT_POINTERS, FLAG_POINTERS, type FailedCommand } from './table.js';

/** The flags of `docker run` that an argument can follow. After any other unknown flag, it is the flag's value. */
const WITHOUT_VALUE = /^(-[dit]+|--detach|--rm)$/;

/** Returns the pointers by what was typed, flags first. */
export function findPointers(error: unknown, command: FailedCommand, argv: readonly string[]): Pointers {
  const pointers = new Map<string, string>();
  for (const flag of unknownFlagsOf(error)) {
    const found = FLAG_POINTERS.find(({ flags, appliesTo }) => flags.includes(flag) && appliesTo(command));
    if (found) pointers.set(flag, found.suggest(flag));
  }
  for (const argument of suspectArguments(error, argv)) {
    const found = ARGUMENT_POINTERS.find(({ pattern, appliesTo }) => pattern.test(argument) && appliesTo(command));
    if (found) pointers.set(argument, found.suggestion);
  }
  return pointers;
}

/** Returns the arguments that the error rejects, or that the parser has not checked because of an unknown flag. */
function suspectArguments(error: unknown, argv: readonly string[]): string[] {
  if (!isParseError(error))
    return argv.filter((word) => messageOf(error).startsWith(`Ensemble name ${JSON.stringify(word)} is not valid`));
  const unknown = unknownFlagsOf(error);
  if (unknown.length === 0) return (error.args ?? []).filter((argument) => typeof argument === 'string');
  const takesValue = (word: string): boolean =>
    word === withoutValue(word) && unknown.includes(word) && !WITHOUT_VALUE.test(word);
  const values = argv.filter((_, index) => takesValue(argv[index - 1] ?? ''));
  const tokens = error.parse?.output?.raw ?? [];
  return tokens.filter(({ type, input }) => type === 'arg' && !values.includes(input)).map(({ input }) => input);
}
