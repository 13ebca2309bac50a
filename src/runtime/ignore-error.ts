/** Ignores errors that do not prevent a command from continuing, and logs them on stderr if `ZKD_DEBUG` is set. */
import { hasCode, ZkdError } from '../errors.js';
import { maskCredentials } from './text/credentials.js';
import { escapeLine } from './text/encode-text.js';

interface IgnoreOptions {
  /** Selects the errors to ignore. All others are thrown again. */
  readonly only?: (error: unknown) => boolean;
}

/**
 * Returns a handler for `catch` that ignores the error, and returns `fallback` or undefined. `reason` is a sentence
 * without secrets that says why the command can continue, such as "The container may have been removed".
 */
export function ignoreError(
  reason: string,
  options?: IgnoreOptions & { readonly fallback?: never },
): (error: unknown) => undefined;
export function ignoreError<T>(
  reason: string,
  options: IgnoreOptions & { readonly fallback: T },
): (error: unknown) => T;
export function ignoreError<T>(
  reason: string,
  { only, fallback }: IgnoreOptions & { readonly fallback?: T } = {},
): (error: unknown) => T | undefined {
  return (error) => {
    if (only && !only(error)) throw error;
    logIgnoredError(reason, error);
    return fallback;
  };
}

/** Logs an error that a `catch` block ignores. */
export function logIgnoredError(reason: string, error: unknown): void {
  if (!process.env['ZKD_DEBUG']) return;
  const line = escapeLine(`ignored: ${maskCredentials(describeWithoutData(error))} (${reason})`);
  process.stderr.write(`${line}\n`);
}

/** Prevents an "unhandled rejection" for a promise that is awaited later or elsewhere, and returns that promise. */
export function markHandled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

/**
 * Describes an error without revealing data. Parsers quote their input, which can be a secret, so only the messages of
 * zkd and of system calls are shown.
 */
function describeWithoutData(error: unknown): string {
  if (!(error instanceof Error)) return typeof error;
  if (hasCode(error, 'usage')) return 'invalid input';
  if (error instanceof ZkdError || 'syscall' in error) return error.message;
  return 'code' in error && typeof error.code === 'string' ? `${error.name} ${error.code}` : error.name;
}
