/** A request that has no reply yet. */
export interface PendingRequest {
  /** The time at which the request is abandoned, by `performance.now()`. */
  readonly deadline: number;
  readonly abandon: () => void;
}

/** Abandons requests that get no reply in time. They share one timer, because nearly all have the same timeout. */
export class PendingRequests {
  readonly #all = new Set<PendingRequest>();
  #timer: NodeJS.Timeout | undefined;
  #timerEndsAt = Infinity;

  add(request: PendingRequest): void {
    this.#all.add(request);
    if (request.deadline < this.#timerEndsAt) this.#wakeAt(request.deadline);
  }

  /** Removes a request. Returns false if it has already been abandoned. */
  delete(request: PendingRequest): boolean {
    return this.#all.delete(request);
  }

  abandonAll(): void {
    this.#abandonUntil(Infinity);
  }

  #abandonUntil(time: number): void {
    let next = Infinity;
    for (const request of this.#all) {
      if (request.deadline > time) next = Math.min(next, request.deadline);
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
