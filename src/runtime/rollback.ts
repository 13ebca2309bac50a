/** Undoes the changes of a failed operation, and reports a rollback that fails as part of the error. */
import { messageOf, ZkdError } from '../errors.js';
import type { Suggestion } from './text/suggestion.js';

interface Rollback {
  undo(): Promise<void>;
  /** What remains if `undo` fails, such as `container web-1`. */
  readonly left: string;
  /** How the user can finish the rollback. */
  readonly suggestions?: readonly Suggestion[];
}

/** Runs the rollback and returns the error to throw: the original one, extended by what is left behind. */
export async function rollBack(error: unknown, rollback: Rollback): Promise<unknown> {
  try {
    await rollback.undo();
    return error;
  } catch (failure) {
    const original = error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error));
    const left = `${rollback.left} (${messageOf(failure)})`;
    return new ZkdError(original.code, `${original.message}\nLeft behind: ${left}`, {
      cause: error,
      suggestions: [...(rollback.suggestions ?? []), ...original.suggestions],
      details: { ...original.details, left: [...leftBehindBy(error), left] },
    });
  }
}

/** Returns what failed rollbacks have left behind after this error. */
export function leftBehindBy(error: unknown): string[] {
  const left = error instanceof ZkdError ? error.details['left'] : undefined;
  return Array.isArray(left) ? left.map(String) : [];
}
