/** The error of a command that has failed after its first change. */
import { hasCode, messageOf, ZkdError, type ZkdErrorOptions } from '../../errors.js';

/**
 * Adds a line about what is left behind to an error. A rejection becomes `partial`, because its exit code would mean
 * that nothing was changed.
 */
export function unfinishedError(
  error: unknown,
  leftBehind: string,
  { suggestions = [], details }: Omit<ZkdErrorOptions, 'cause'> = {},
): ZkdError {
  const known = error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error), { cause: error });
  const code = hasCode(known, 'usage', 'not-found', 'conflict', 'refused') ? 'partial' : known.code;
  return new ZkdError(code, `${known.message}\n${leftBehind}`, {
    cause: known.cause,
    suggestions: [...suggestions, ...known.suggestions],
    details: { ...known.details, ...details },
  });
}
