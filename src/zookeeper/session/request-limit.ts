/**
 * What is known of the largest request that the servers take: their `jute.maxbuffer`, which may be above or below its
 * default. Servers do not tell it, and only close the connection at a larger request. So sizes are tried out.
 */
import { MAX_REQUEST_BYTES } from './request-checks.js';

/** Sends a harmless request of this size, and returns whether it was answered. Rejects if it cannot be sent. */
export type SizeProbe = (size: number) => Promise<boolean>;

export class RequestLimit {
  readonly #trial: SizeProbe;
  /** No server works with less. */
  #largestTaken = 1024;
  #smallestRefused = Infinity;
  #trials: Promise<unknown> = Promise.resolve();

  constructor(trial: SizeProbe) {
    this.#trial = trial;
  }

  /** Whether a request of this size is sent without asking {@link acceptsRequestSize} first. */
  isLikely(size: number): boolean {
    return size <= this.#largestTaken || (size <= MAX_REQUEST_BYTES && size < this.#smallestRefused);
  }

  /** Trials run one after the other, because one often settles the next. Without a trial the default counts. */
  async acceptsRequestSize(size: number): Promise<boolean> {
    if (!this.#isKnown(size)) await (this.#trials = this.#trials.then(() => this.#try(size)).catch(() => undefined));
    return this.isLikely(size);
  }

  #isKnown(size: number): boolean {
    return size <= this.#largestTaken || size >= this.#smallestRefused;
  }

  async #try(size: number): Promise<void> {
    if (this.#isKnown(size)) return;
    // One connection may also be lost by chance.
    if ((await this.#trial(size)) || (await this.#trial(size))) this.#largestTaken = size;
    else this.#smallestRefused = size;
  }
}
