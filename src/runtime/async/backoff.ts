/** Returns the delay after `failures` consecutive failures. It starts at `initialMs`, and doubles up to `maxMs`. */
export const backoffMs = (failures: number, initialMs: number, maxMs: number): number =>
  Math.min(initialMs * 2 ** (failures - 1), maxMs);

const MIN_RETRY_DELAY_MS = 1000;
const MAX_RETRY_DELAY_MS = 30_000;

/**
 * The back-off of all commands that keep running. Each delay is as long as the work has been failing, so it doubles.
 * Failures are not counted, because a burst of events can cause many within a second.
 */
export class RetryBackoff {
  #failingSinceMs: number | undefined;

  /** Records a failure, and returns the time until the next attempt. */
  nextDelayMs(): number {
    this.#failingSinceMs ??= performance.now();
    const failingMs = Math.round(performance.now() - this.#failingSinceMs);
    return Math.min(MIN_RETRY_DELAY_MS + failingMs, MAX_RETRY_DELAY_MS);
  }

  reset(): void {
    this.#failingSinceMs = undefined;
  }
}
