/**
 * What is known of the largest request that the servers take: their `jute.maxbuffer`, which may be above or below its
 * default. Servers do not tell it, and only close the connection at a larger request. So sizes are tried out.
 */
import { MAX_REQUEST_BYTES } from './request-checks.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Sends a harmless request of this size, and returns whether it was answered. Rejects if it cannot be sent. */
export type SizeProbe = (size: number) => Promise<boolean>;

export class RequestLimit {
  readonly #probe: SizeProbe;
  /** No server works with less. */
  #maxAccepted = 1024;
  #minRejected = Infinity;
  #probeQueue: Promise<unknown> = Promise.resolve();

  constructor(probe: SizeProbe) {
    this.#probe = probe;
  }

  /** Whether a request of this size is sent without asking {@link acceptsRequestSize} first. */
  isLikelyAccepted(size: number): boolean {
    return size <= this.#maxAccepted || (size <= MAX_REQUEST_BYTES && size < this.#minRejected);
  }

  /** Trials run one after the other, because one often settles the next. Without a trial the default counts. */
  async acceptsRequestSize(size: number): Promise<boolean> {
    if (!this.#isKnown(size)) {
      this.#probeQueue = this.#probeQueue
        .then(() => this.#probeSize(size))
        .catch(ignoreError('The servers are assumed to have the default request size limit'));
      await this.#probeQueue;
    }
    return this.isLikelyAccepted(size);
  }

  #isKnown(size: number): boolean {
    return size <= this.#maxAccepted || size >= this.#minRejected;
  }

  async #probeSize(size: number): Promise<void> {
    if (this.#isKnown(size)) return;
    // One connection may also be lost by chance.
    if ((await this.#probe(size)) || (await this.#probe(size))) this.#maxAccepted = size;
    else this.#minRejected = size;
  }
}
