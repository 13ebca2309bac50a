/**
 * The one error class of zkd. Adapters translate vendor errors into it at the edge, modules throw it,
 * the base command turns it into text or JSON and an exit code.
 */
import type { ExitCodeName } from './exit-codes.js';
import type { Reason } from './reasons.js';
import type { Suggestion } from './runtime/text/suggestion.js';

type ErrorDetails = Readonly<Record<string, unknown>> & { readonly reason?: Reason | undefined };

/** What can be said about an error besides its message. */
export interface ZkdErrorOptions {
  /** The error that led to this one; printed as "Caused by" only where it says something new. */
  readonly cause?: unknown;
  /** What to do next: commands to paste, or one short sentence. */
  readonly suggestions?: readonly Suggestion[];
  /** Machine-readable facts, shown under `error.details` with `--json`. Never a secret. */
  readonly details?: ErrorDetails;
}

/**
 * An error a user can act on: what could not be done, and to which named thing, in the present tense.
 * `code` decides the exit code (see `exit-codes.ts`).
 */
export class ZkdError extends Error {
  override readonly name = 'ZkdError';
  readonly code: ExitCodeName;
  readonly suggestions: readonly Suggestion[];
  readonly details: ErrorDetails;

  constructor(code: ExitCodeName, message: string, options: ZkdErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.suggestions = options.suggestions ?? [];
    this.details = options.details ?? {};
  }

  /** The same error with other suggestions. */
  suggesting(suggestions: readonly Suggestion[]): ZkdError {
    return new ZkdError(this.code, this.message, { cause: this.cause, details: this.details, suggestions });
  }
}

/** A value from the user that zkd rejects. Its parts let a caller name the value in another way, as a file's field. */
export class InvalidValueError extends ZkdError {
  /** What the value is, such as "Port". */
  readonly subject: string;
  /** The value as the message shows it. */
  readonly value: string;
  /** The rest of the sentence, such as "is not valid: use a number". */
  readonly problem: string;

  constructor(subject: string, value: string, problem: string, options?: ZkdErrorOptions) {
    super('usage', `${subject} ${JSON.stringify(value)} ${problem}`, options);
    this.subject = subject;
    this.value = value;
    this.problem = problem;
  }
}

/** Returns the error for a value that is not valid. `expected` describes the valid ones, such as "a number". */
export function invalidValue(subject: string, value: string, expected: string, options?: ZkdErrorOptions): ZkdError {
  return new InvalidValueError(subject, value, `is not valid: use ${expected}`, options);
}

export const hasCode = (error: unknown, ...codes: readonly ExitCodeName[]): boolean =>
  error instanceof ZkdError && codes.includes(error.code);

export const hasReason = (error: unknown, ...reasons: readonly Reason[]): boolean =>
  error instanceof ZkdError && reasons.some((reason) => reason === error.details.reason);

/** Whether a system call has failed with one of these codes, such as `ENOENT`. */
export function hasSystemCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.some((code) => code === error.code);
}

/** Whether ZooKeeper or the engine does not answer, so that waiting may help. */
export const isUnavailable = (error: unknown): boolean => hasCode(error, 'zookeeper-unavailable', 'engine-unavailable');

/** Whether it is unknown if ZooKeeper has executed the request. */
export function mayBeDone(error: unknown): boolean {
  return error instanceof ZkdError && error.details['outcome'] === 'unknown';
}

/** The message of whatever was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
