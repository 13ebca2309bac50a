/**
 * Tracks the largest request that the servers accept: their `jute.maxbuffer`, which may be above or below its default.
 * Servers do not report that limit, and just close the connection on a larger request, so sizes have to be probed.
 */
import { MAX_REQUEST_BYTES } from './request-checks.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** Sends a harmless request of this size, and returns whether it got a reply. Rejects if it cannot be sent. */
export type SizeProbe = (size: number) => Promise<boolean>;

export class RequestLimit {
  readonly #probe: SizeProbe;
  /** The largest size that is known to be accepted. It starts at a size that every working server accepts. */
  #maxAccepted = 1024;
  #minRejected = Infinity;
  #probeQueue: Promise<unknown> = Promise.resolve();

  constructor(probe: SizeProbe) {
    this.#probe = probe;
  }

  /**
   * Whether a request of this size is probably accepted, so that {@link acceptsRequestSize} need not be called first.
   */
  isLikelyAccepted(size: number): boolean {
    return size <= this.#maxAccepted || (size <= MAX_REQUEST_BYTES && size < this.#minRejected);
  }

  /**
   * Checks whether the servers accept a request of this size. Probes run one at a time, because one often makes the
   * next unnecessary. If a probe cannot be sent, the default limit applies.
   */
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
    // Probe twice, because a single connection may be lost for another reason.
    if ((await this.#probe(size)) || (await this.#probe(size))) this.#maxAccepted = size;
    else this.#minRejected = size;
  }
}
