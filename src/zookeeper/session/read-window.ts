/**
 * Limits the total size of the replies that a session is waiting for, because the server holds them in its heap. A read
 * counts with its real size if the caller knows it. Otherwise it counts with an estimate, which starts large, shrinks
 * while replies are small, and grows at the first large reply. Further reads wait in order; other requests do not wait.
 */
import { MIB } from '../../runtime/bytes.js';

const MAX_BYTES_IN_FLIGHT = 4 * MIB;
/** The limit for reads of unknown size. It bounds the worst case, in which large znodes follow many small ones. */
const MAX_UNKNOWN_READS = 32;
/** The first estimate of a reply's size: the largest znode that the servers allow by default. */
const INITIAL_ESTIMATE_BYTES = MIB;
/** The factor by which the estimated reply size shrinks after a smaller reply. */
const DECAY = 0.9;
/** What a reply costs the server besides its data. */
const REPLY_OVERHEAD_BYTES = 256;

interface WaitingRead {
  readonly expectedBytes: number | undefined;
  readonly admit: () => void;
}

export class ReadWindow {
  #estimatedBytes = INITIAL_ESTIMATE_BYTES;
  #unknownReads = 0;
  #knownBytes = 0;
  #lastReplyAt = -Infinity;
  #waiting: WaitingRead[] = [];
  #next = 0;

  /** The time of the last reply to a read, by `performance.now()`. */
  get lastReplyAt(): number {
    return this.#lastReplyAt;
  }

  /** Reserves room for a read. Returns undefined if it may start now. Each call must be matched by {@link leave}. */
  enter(expectedBytes?: number): Promise<void> | undefined {
    if (!this.#hasRoom) return new Promise((admit) => this.#waiting.push({ expectedBytes, admit }));
    this.#count(1, expectedBytes);
    return undefined;
  }

  /** Releases the room of a finished read. `bytes` is the size of its reply, or undefined if there was none. */
  leave(bytes: number | undefined, expectedBytes?: number): void {
    this.#count(-1, expectedBytes);
    if (bytes !== undefined) {
      this.#estimatedBytes = Math.max(bytes, this.#estimatedBytes * DECAY, MAX_BYTES_IN_FLIGHT / MAX_UNKNOWN_READS);
      this.#lastReplyAt = performance.now();
    }
    for (let read = this.#waiting[this.#next]; read && this.#hasRoom; read = this.#waiting[this.#next]) {
      this.#count(1, read.expectedBytes);
      this.#next += 1;
      read.admit();
    }
    // Removing the first element of a long array is slow, so this is done for many at once.
    if (this.#next > 1024) {
      this.#waiting = this.#waiting.slice(this.#next);
      this.#next = 0;
    }
  }

  #count(reads: 1 | -1, expectedBytes: number | undefined): void {
    if (expectedBytes === undefined) this.#unknownReads += reads;
    else this.#knownBytes += reads * (expectedBytes + REPLY_OVERHEAD_BYTES);
  }

  get #hasRoom(): boolean {
    return this.#knownBytes + this.#unknownReads * this.#estimatedBytes < MAX_BYTES_IN_FLIGHT;
  }
}
