/**
 * Remembers how far a log was read, in order to continue later: the latest time, and the number of lines seen with that
 * time.
 */
export class LogPosition {
  #time: string | undefined;
  #seen = 0;
  /** The number of lines with the latest time that will be read again and must be skipped. */
  #toSkip = 0;

  /**
   * The time from which to continue; undefined for the beginning. Lines with exactly this time are read again, and
   * {@link isNew} recognises them.
   */
  get since(): string | undefined {
    return this.#time;
  }

  /** Prepares to skip the lines that were already seen. Call this before reading the log again. */
  reopen(): void {
    this.#toSkip = this.#seen;
  }

  /** Records a line. Returns false if it was already seen before the log was reopened. */
  isNew({ time }: { readonly time: string }): boolean {
    if (time === this.#time) {
      if (this.#toSkip > 0) {
        this.#toSkip -= 1;
        return false;
      }
      this.#seen += 1;
    } else if (this.#time === undefined || time > this.#time) {
      this.#time = time;
      this.#seen = 1;
      this.#toSkip = 0;
    }
    return true;
  }
}
