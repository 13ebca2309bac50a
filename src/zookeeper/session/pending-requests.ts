/** A request that has no reply yet. */
export interface PendingRequest {
  /** The time at which the request is abandoned unless other replies arrive, by `performance.now()`. */
  readonly deadline: number;
  readonly abandon: () => void;
}

/**
 * Abandons requests that get no reply in time. They share one timer, because nearly all have the same timeout.
 *
 * Replies arrive in order, and on a narrow link the earlier ones can take long. So each reply restarts the time of the
 * requests behind it.
 */
export class PendingRequests {
  /** Each request with the time that it may wait. */
  readonly #all = new Map<PendingRequest, number>();
  #lastReplyAt = -Infinity;
  #timer: NodeJS.Timeout | undefined;
  #timerEndsAt = Infinity;

  add(request: PendingRequest): void {
    this.#all.set(request, request.deadline - performance.now());
    if (request.deadline < this.#timerEndsAt) this.#wakeAt(request.deadline);
  }

  /** Removes a request that has got its reply. Returns false if it has already been abandoned. */
  delete(request: PendingRequest): boolean {
    this.#lastReplyAt = performance.now();
    return this.#all.delete(request);
  }

  abandonAll(): void {
    this.#abandonUntil(Infinity);
  }

  #abandonUntil(time: number): void {
    let next = Infinity;
    for (const [request, timeoutMs] of this.#all) {
      const deadline = Math.max(request.deadline, this.#lastReplyAt + timeoutMs);
      if (deadline > time) next = Math.min(next, deadline);
      else {
        this.#all.delete(request);
        request.abandon();
      }
    }
    this.#wakeAt(next);
  }

  #wakeAt(time: number): void {
    clearTimeout(this.#timer);
    this.#timerEndsAt = time;
    if (time === Infinity) return;
    const remainingMs = Math.max(1, Math.ceil(time - performance.now()));
    // The timer may outlive the requests, so it must not keep the process alive. The connection does that.
    this.#timer = setTimeout(() => this.#abandonUntil(performance.now()), remainingMs).unref();
  }
}
