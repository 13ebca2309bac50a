/** A value that is created at its first use and then shared. A failure is not cached: the next use tries again. */
import { ignoreError } from '../ignore-error.js';
export class Lazy<T> {
  #value: Promise<T> | undefined;

  get(create: () => Promise<T>): Promise<T> {
    this.#value ??= create().catch((error: unknown) => {
      this.#value = undefined;
      throw error;
    });
    return this.#value;
  }

  /** Returns the value without creating it, but waits for a creation that is in progress. Never rejects. */
  async peek(): Promise<T | undefined> {
    return this.#value?.catch(ignoreError('The caller of get() reports why the value could not be created'));
  }
}
