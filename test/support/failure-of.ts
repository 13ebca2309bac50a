/** Catching what is to be looked at as a whole. */
import { ZkdError } from '../../src/errors.js';

/** Returns the ZkdError of the work, with its suggestions as text. Anything else, or none, fails the test. */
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
