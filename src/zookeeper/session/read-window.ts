/**
 * Bounds the bytes of the answers that a session has asked for, because the server holds them in its heap. The size of
 * an answer is not known beforehand. So the window begins small, grows while answers are small, and shrinks at the
 * first large one. Reads wait in their order; other requests do not wait.
 */
import { MIB } from '../../runtime/bytes.js';

const BYTES_UNDER_WAY = 4 * MIB;
/** The bound in the worst case: large znodes that follow a long row of small ones. */
const MOST_READS = 32;
/** The largest znode with the servers' default settings. */
const FIRST_ESTIMATE = MIB;
/** How much of the estimate remains after a smaller answer. */
const DECAY = 0.9;

export class ReadWindow {
  #bytesPerRead = FIRST_ESTIMATE;
  #underWay = 0;
  #answeredAt = -Infinity;
  #waiting: (() => void)[] = [];
  #next = 0;

  /** When the server has last answered a read, by `performance.now()`. */
  get answeredAt(): number {
    return this.#answeredAt;
  }

  /** Returns undefined if the read may begin at once. Each call needs one of {@link leave}. */
  enter(): Promise<void> | undefined {
    if (!this.#hasRoom) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#underWay += 1;
    return undefined;
  }

  /** `bytes`: the size of the answer; undefined if there was none. */
  leave(bytes: number | undefined): void {
    this.#underWay -= 1;
    if (bytes !== undefined) {
      this.#bytesPerRead = Math.max(bytes, this.#bytesPerRead * DECAY, BYTES_UNDER_WAY / MOST_READS);
      this.#answeredAt = performance.now();
    }
    while (this.#next < this.#waiting.length && this.#hasRoom) {
      this.#underWay += 1;
      this.#waiting[this.#next++]?.();
    }
    // Removing the first element of a long array is slow, so this is done for many at once.
    if (this.#next > 1024) {
      this.#waiting = this.#waiting.slice(this.#next);
      this.#next = 0;
    }
  }

  get #hasRoom(): boolean {
    return this.#underWay * this.#bytesPerRead < BYTES_UNDER_WAY;
  }
}
