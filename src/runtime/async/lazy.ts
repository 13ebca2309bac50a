/** A value that is made at its first use and then shared. A failure is not kept: the next use tries again. */
export class Lazy<T> {
  #value: Promise<T> | undefined;

  get(create: () => Promise<T>): Promise<T> {
    return (this.#value ??= create().catch((error: unknown) => {
      this.#value = undefined;
      throw error;
    }));
  }

  /** The value if there is one, after an attempt that is under way. Never rejects. */
  async peek(): Promise<T | undefined> {
    return this.#value?.catch(() => undefined);
  }
}
