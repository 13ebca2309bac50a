/** Catches an expected error, so that a test can check all its fields. */
import { ZkdError } from '../../src/errors.js';

/** Returns the ZkdError that the work throws, with its suggestions as text. Any other outcome fails the test. */
export async function failureOf(
  work: Promise<unknown> | (() => unknown),
): Promise<ZkdError & { suggestions: string[] }> {
  try {
    await (typeof work === 'function' ? work() : work);
  } catch (error) {
    if (error instanceof ZkdError) return Object.assign(error, { suggestions: error.suggestions.map(String) });
    throw error;
  }
  throw new Error('Expected a ZkdError, but nothing was thrown');
}
