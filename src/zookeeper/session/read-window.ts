/**
 * Limits the total size of the replies that a session is waiting for, because the server holds them in its heap. The
 * size of a reply is not known in advance. So the number of concurrent reads starts small, grows while replies are
 * small, and shrinks at the first large reply. Further reads wait in order; other requests do not wait.
 */
import { MIB } from '../../runtime/bytes.js';

const MAX_BYTES_IN_FLIGHT = 4 * MIB;
/** The maximum number of concurrent reads. It limits the worst case, in which large znodes follow many small ones. */
const MAX_READS_IN_FLIGHT = 32;
/** The first estimate of a reply's size: the largest znode that the servers allow by default. */
const INITIAL_ESTIMATE_BYTES = MIB;
/** The factor by which the estimated reply size shrinks after a smaller reply. */
const DECAY = 0.9;

export class ReadWindow {
  #bytesPerRead = INITIAL_ESTIMATE_BYTES;
  #inFlight = 0;
  #lastReplyAt = -Infinity;
  #waiting: (() => void)[] = [];
  #next = 0;

  /** The time of the last reply to a read, by `performance.now()`. */
  get lastReplyAt(): number {
    return this.#lastReplyAt;
  }

  /** Reserves room for a read. Returns undefined if it may start now. Each call must be matched by {@link leave}. */
  enter(): Promise<void> | undefined {
    if (!this.#hasRoom) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#inFlight += 1;
    return undefined;
  }

  /** Releases the room of a finished read. `bytes` is the size of its reply, or undefined if there was none. */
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
