/** Collects the errors of individual nodes so that an operation can continue, and reports them together at the end. */
import { ZkdError } from '../../errors.js';
import { StalePlanError } from './revision.js';
import { formatCount } from '../../runtime/text/plural.js';
import { comparePaths } from './tree-path.js';

export interface NodeFailure {
  readonly path: string;
  readonly message: string;
}

/** Maximum number of failures that are listed; the others are only counted. */
export const MAX_LISTED_FAILURES = 1000;
/** Maximum number of paths in the message about an outdated plan. */
const MAX_PATHS_IN_MESSAGE = 20;

/**
 * Whether the error concerns only one node, so that the other nodes can still be processed. It is false if the session
 * has failed or the operation was aborted.
 */
export function concernsNodeOnly(error: unknown): error is ZkdError {
  return (
    error instanceof ZkdError &&
    typeof error.details['path'] === 'string' &&
    !SESSION_FAILURE_REASONS.has(String(error.details.reason))
  );
}

const SESSION_FAILURE_REASONS = new Set(['connection-lost', 'timeout', 'session-expired', 'closed', 'auth-failed']);

/** Returns the error for a denied operation. `operation` completes "Access control denies ... of znode". */
export function accessDeniedError(operation: string, path: string): ZkdError {
  return new ZkdError('denied', `Access control denies ${operation} of znode "${path}"`, {
    details: { reason: 'no-auth', path },
  });
}

export class Failures {
  readonly #listed: NodeFailure[] = [];
  #first: ZkdError | undefined;
  #count = 0;
  #isPlanStale = false;

  get count(): number {
    return this.#count;
  }

  add(path: string, error: ZkdError): void {
    if (this.#count === 0) this.#first = error;
    this.#count += 1;
    this.#isPlanStale ||= error instanceof StalePlanError;
    if (this.#listed.length < MAX_LISTED_FAILURES) this.#listed.push({ path, message: error.message });
  }

  /**
   * Throws `partial` (exit 9) if there were failures, or the failure itself if it was the only one and `doneCount` is
   * zero. `operation` completes "3 znodes could not be ..."; `details` describe what was done.
   */
  throwIfAny(operation: string, doneCount: number, details: Readonly<Record<string, unknown>>): void {
    if (this.#count === 0) return;
    // An outdated plan is always reported as `partial`, so that the exit code does not depend on the number of znodes.
    if (this.#count === 1 && doneCount === 0 && this.#first && !this.#isPlanStale) throw this.#first;
    const pathList = this.#describePaths();
    throw new ZkdError('partial', `${formatCount(this.#count, 'znode')} could not be ${operation}${pathList}`, {
      cause: this.#first,
      suggestions: this.#first?.suggestions ?? [],
      details: {
        ...details,
        failedCount: this.#count,
        // The requests run concurrently, so the order of their failures varies.
        failed: this.#listed.toSorted((a, b) => comparePaths(a.path, b.path)),
      },
    });
  }

  /**
   * Returns the failed paths for the error message. Znodes that were skipped because of an outdated plan are all
   * listed, up to a limit, because a command that has prompted the user prints no JSON in which to look them up.
   */
  #describePaths(): string {
    const paths = this.#listed.slice(0, MAX_PATHS_IN_MESSAGE).map(({ path }) => path);
    if (this.#count > 1 && !this.#isPlanStale) return `; the first is ${paths[0] ?? ''}`;
    const rest = this.#count > MAX_PATHS_IN_MESSAGE ? `, and ${this.#count - MAX_PATHS_IN_MESSAGE} more` : '';
    return `: ${paths.join(', ')}${rest}`;
  }
}
