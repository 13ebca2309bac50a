/** Explains the usage errors of commands whose last argument is free text, which may start with a dash. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { isParseError, unknownFlagsOf, type Failure } from '../failure.js';
import type { Invocation } from '../input/invocation.js';

/** Matches a word that the parser reads as a short flag with a value, or as several short flags. */
const SHORT_FLAGS = /^-[^-\d]./s;
/** Such a word is more likely a wrong flag than a secret, so the message still names it. */
const LONG_FLAG = /^--[a-z-]+$/;

export interface TextCall {
  readonly invocation: Invocation;
  /** The words before `--`. */
  readonly argv: readonly string[];
  /** The names of the command's arguments, as the help shows them. */
  readonly argumentNames: readonly string[];
}

/** Shows where `--` belongs. The text may be a secret, so the result does not repeat what is clearly no flag. */
export function explainDashedText(failure: Failure<Suggestion>, error: Error, call: TextCall): Failure<Suggestion> {
  const { invocation, argv, argumentNames } = call;
  const { suggestions } = failure;
  const usage = ['zkd', invocation.command, ...argumentNames.toSpliced(-1, 0, '--')].join(' ');
  const hasUnknownFlag = unknownFlagsOf(error).length > 0;
  if (invocation.child) {
    const hasExtraWords = invocation.argumentCount + invocation.child.length > argumentNames.length;
    if (!hasExtraWords || hasUnknownFlag || !isParseError(error)) return failure;
    const hint = `Put flags before "--", and quote a value that has spaces: ${usage}`;
    return { ...failure, message: 'There are too many arguments', suggestions: [hint, ...suggestions] };
  }
  const isTextMissing = invocation.argumentCount === argumentNames.length - 1 && !argv.includes('--file');
  if (!isTextMissing || !(hasUnknownFlag || argv.some((word) => SHORT_FLAGS.test(word)))) return failure;
  // The flag of another tool has a hint besides the help.
  const isText = suggestions.length === 1 && unknownFlagsOf(error).some((word) => !LONG_FLAG.test(word));
  return {
    ...failure,
    message: isText ? 'An argument that starts with a dash was read as an unknown flag' : failure.message,
    suggestions: suggestions.toSpliced(-1, 0, `Put "--" before a value that starts with a dash: ${usage}`),
  };
}
