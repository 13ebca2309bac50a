/**
 * Decides how many requests of a bulk job are in flight. A fixed number of them may wait in the server. Those that are
 * on the link cost the server nothing, so they come on top.
 *
 * The fastest reply so far shows the round-trip time of the link. Multiplied by the rate of the requests, it gives the
 * number of requests on the link. If the server slows down, that rate falls, and the limit falls with it.
 *
 * On a long link, the requests are spread over the round trip. Other clients would have to wait behind a burst.
 */

/** The number of concurrent requests next to a server. A higher number was not faster with ZooKeeper 3.8 and 3.9. */
export const CONCURRENCY = 64;
/** The number of requests on the link, at most. It bounds the memory of a job. */
const MAX_ON_LINK = 2048;
/** The part of a round trip that is attributed to the server and to zkd, and not to the link. */
const LOCAL_ROUND_TRIP_MS = 2;
/** How much slower than the fastest reply the others may be on average, because the delay of a real link varies. */
const JITTER_FACTOR = 1.25;
/** After this many round trips, a round ends anyway, so that the limit falls before a slow server has caught up. */
const OVERDUE_FACTOR = 2;
/** With this many requests on the link, filling it matters more than saving requests. */
const MIN_ON_LONG_LINK = 16;
/** The number of requests that may start at once on a long link. */
const MAX_BURST = 32;

export class Pace {
  readonly #onRoom: () => void;
  #inFlight = 0;
  #onLink = 0;
  #fastestMs = Infinity;
  #roundStartedAt = performance.now();
  #repliesInRound = 0;
  /** When the latest request would have started, had all requests been evenly spaced. */
  #scheduledAt = -Infinity;
  #isWaiting = false;

  /** `onRoom` is called when requests that had to wait for their time may start. */
  constructor(onRoom: () => void) {
    this.#onRoom = onRoom;
  }

  /** The number of requests that may be in flight. */
  get limit(): number {
    return CONCURRENCY + this.#onLink;
  }

  /** Whether the link, and not the server, limits a job with a fixed number of requests. */
  get isLinkLong(): boolean {
    return this.#onLink >= MIN_ON_LONG_LINK;
  }

  /** Returns whether this many requests may start now. If not, either a reply or a call of `onRoom` will follow. */
  hasRoom(requests = 1): boolean {
    if (this.#inFlight + requests > this.limit) return false;
    if (!this.isLinkLong) return true;
    const waitMs = this.#scheduledAt + requests * this.#intervalMs - performance.now();
    if (waitMs <= 0) return true;
    this.#notifyAfter(waitMs);
    return false;
  }

  /** Returns whether enough requests may start now to send them together, which costs less. */
  hasRoomForBatch(): boolean {
    return this.hasRoom((this.isLinkLong ? MAX_BURST : CONCURRENCY) / 2);
  }

  /** Records that requests were sent together. Call the returned function when all of them have their replies. */
  start(requests: number): () => void {
    const startedAt = performance.now();
    this.#inFlight += requests;
    if (this.isLinkLong) {
      const earliest = startedAt - MAX_BURST * this.#intervalMs;
      this.#scheduledAt = Math.max(this.#scheduledAt, earliest) + requests * this.#intervalMs;
    }
    return () => this.#finish(requests, startedAt);
  }

  #notifyAfter(waitMs: number): void {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => {
      this.#isWaiting = false;
      this.#onRoom();
    }, Math.ceil(waitMs));
  }

  get #intervalMs(): number {
    return this.#fastestMs / this.limit;
  }

  #finish(requests: number, startedAt: number): void {
    const now = performance.now();
    this.#inFlight -= requests;
    this.#repliesInRound += requests;
    this.#fastestMs = Math.min(this.#fastestMs, now - startedAt);
    // A round ends with the first reply to a request that was sent during it. Its replies belong to the round before,
    // so if only they counted, odd and even rounds would have separate limits.
    const isComplete = startedAt >= this.#roundStartedAt;
    const isOverdue = now - this.#roundStartedAt > OVERDUE_FACTOR * this.#fastestMs;
    if (isOverdue) this.#endRound(now, this.#repliesInRound);
    else if (isComplete) this.#endRound(now, Math.max(this.#repliesInRound, this.#inFlight));
  }

  #endRound(now: number, requests: number): void {
    const linkMs = this.#fastestMs - LOCAL_ROUND_TRIP_MS;
    const onLink = linkMs > 0 ? (requests * linkMs) / (now - this.#roundStartedAt) : 0;
    this.#onLink = Math.min(Math.floor(onLink * JITTER_FACTOR), MAX_ON_LINK);
    this.#roundStartedAt = now;
    this.#repliesInRound = 0;
  }
}
