/**
 * Bounds the bytes of the answers that a session has asked for, because the server holds them in its heap. The size of
 * an answer is not known beforehand. So the window begins small, grows while answers are small, and shrinks at the
 * first large one. Reads wait in their order; other requests do not wait.
 */
import { MIB } from '../../runtime/bytes.js';

const MAX_BYTES_IN_FLIGHT = 4 * MIB;
/** The bound in the worst case: large znodes that follow a long row of small ones. */
const MAX_READS_IN_FLIGHT = 32;
/** The largest znode with the servers' default settings. */
const INITIAL_ESTIMATE_BYTES = MIB;
/** How much of the estimate remains after a smaller answer. */
const DECAY = 0.9;

export class ReadWindow {
  #bytesPerRead = INITIAL_ESTIMATE_BYTES;
  #inFlight = 0;
  #lastReplyAt = -Infinity;
  #waiting: (() => void)[] = [];
  #next = 0;

  /** When the server has last answered a read, by `performance.now()`. */
  get lastReplyAt(): number {
    return this.#lastReplyAt;
  }

  /** Returns undefined if the read may begin at once. Each call needs one of {@link leave}. */
  enter(): Promise<void> | undefined {
    if (!this.#hasRoom) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#inFlight += 1;
    return undefined;
  }

  /** `bytes`: the size of the answer; undefined if there was none. */
  leave(bytes: number | undefined): void {
    this.#inFlight -= 1;
    if (bytes !== undefined) {
      this.#bytesPerRead = Math.max(bytes, this.#bytesPerRead * DECAY, MAX_BYTES_IN_FLIGHT / MAX_READS_IN_FLIGHT);
      this.#lastReplyAt = performance.now();
    }
    while (this.#next < this.#waiting.length && this.#hasRoom) {
      this.#inFlight += 1;
      const admit = this.#waiting[this.#next];
      this.#next += 1;
      admit?.();
    }
    // Removing the first element of a long array is slow, so this is done for many at once.
    if (this.#next > 1024) {
      this.#waiting = this.#waiting.slice(this.#next);
      this.#next = 0;
    }
  }

  get #hasRoom(): boolean {
    return this.#inFlight * this.#bytesPerRead < MAX_BYTES_IN_FLIGHT;
  }
}
