/** A value that is created at its first use and then shared. A failure is not cached: the next use tries again. */
export class Lazy<T> {
  #value: Promise<T> | undefined;

  get(create: () => Promise<T>): Promise<T> {
    return (this.#value ??= create().catch((error: unknown) => {
      this.#value = undefined;
      throw error;
    }));
  }

  /** Returns the value without creating it, but waits for a creation that is in progress. Never rejects. */
  async peek(): Promise<T | undefined> {
    return this.#value?.catch(() => undefined);
  }
}
