/** Runs many small tasks in order, with a limit on how many run at the same time. */
export class WorkPool {
  #running = 0;
  #waiting: (() => void)[] = [];
  #nextWaiting = 0;
  #failure: { readonly error: unknown } | undefined;
  readonly #onEnd: (() => void)[] = [];

  constructor(
    private readonly limit: number,
    private readonly signal?: AbortSignal,
  ) {}

  /** Runs a task as soon as a slot is free, and returns its result. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.limit) this.#running += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await task();
    } finally {
      this.#releaseSlot();
      for (const wake of this.#onEnd.splice(0)) wake();
    }
  }

  /**
   * Queues a task, and resolves when it has started. Rejects if an earlier task from `add` has failed, or if the signal
   * has aborted.
   */
  add(task: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.run(() => {
        this.#throwIfFailed();
        resolve();
        return task().catch((error: unknown) => {
          this.#failure ??= { error };
        });
      }).catch(reject);
    });
  }

  /** Resolves when all tasks are done. Rejects if a task from `add` has failed, or if the signal has aborted. */
  async drain(): Promise<void> {
    while (this.#running > 0 && !this.#failure && !this.signal?.aborted) await this.#nextEnd();
    this.#throwIfFailed();
  }

  /** Waits until no task is running, even after a failure. */
  async settle(): Promise<void> {
    while (this.#running > 0) await this.#nextEnd();
  }

  #nextEnd(): Promise<void> {
    return new Promise((resolve) => this.#onEnd.push(resolve));
  }

  #releaseSlot(): void {
    const next = this.#waiting[this.#nextWaiting];
    if (next) this.#nextWaiting += 1;
    else this.#running -= 1;
    // Removing the first element of a long array is slow, so started tasks are removed in batches.
    if (this.#nextWaiting > 1024) {
      this.#waiting = this.#waiting.slice(this.#nextWaiting);
      this.#nextWaiting = 0;
    }
    next?.();
  }

  #throwIfFailed(): void {
    this.signal?.throwIfAborted();
    if (this.#failure) throw this.#failure.error;
  }
}

/** Calls `work` for each item. Rejects with the first failure, after all started work has ended. */
export async function forEachConcurrently<T>(
  items: readonly T[],
  concurrency: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const pool = new WorkPool(concurrency);
  try {
    for (const item of items) await pool.add(() => work(item));
    await pool.drain();
  } finally {
    await pool.settle();
  }
}
