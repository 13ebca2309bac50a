/** Parses and validates the flags and arguments of a command. */
import { hasReason } from '../../errors.js';
import { unknownFlagsOf } from '../failure.js';

type ArgumentDefinitions = Readonly<Record<string, { readonly required?: boolean; readonly multiple?: boolean }>>;

/**
 * Runs oclif's parser, and reports an unknown flag in preference to an invalid path. oclif treats the value of an
 * unknown flag as the path argument, and rejects that before it reports the flag.
 */
export async function parseInput<Input extends object, Parsed>(
  input: Input,
  parse: (input: Input) => Promise<Parsed>,
): Promise<Parsed> {
  try {
    return await parse(input);
  } catch (error) {
    if (!hasReason(error, 'invalid-path')) throw error;
    const withoutArguments = { ...input, args: {}, strict: false };
    const flagError = await parse(withoutArguments).catch((parseError: unknown) => parseError);
    throw unknownFlagsOf(flagError).length > 0 ? flagError : error;
  }
}

/**
 * Leaves out the optional arguments of a command with a variadic one, because oclif rejects that combination. The
 * variadic argument then gets their words, and the command tells them apart in `resolveOperands`.
 */
export function selectParsedArguments(args: ArgumentDefinitions): ArgumentDefinitions {
  if (!Object.values(args).some(({ multiple }) => multiple)) return args;
  return Object.fromEntries(Object.entries(args).filter(([, { required, multiple }]) => required || multiple));
}
