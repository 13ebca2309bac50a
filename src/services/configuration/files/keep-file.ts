/** Keeps a rendered file up to date. It is written after a change, after a failure, and if it has disappeared. */
import { existsSync } from 'node:fs';
import { RetryBackoff } from '../../../runtime/async/backoff.js';
import { FailureReporter } from '../../../runtime/async/failure-reporter.js';
import { ReconcileLoop } from '../../../runtime/async/reconcile-loop.js';
import type { Sources } from '../templates/template-data.js';

const EXISTENCE_CHECK_INTERVAL_MS = 2000;

interface KeepFileRequest {
  readonly path: string;
  readonly follow: (signal: AbortSignal) => AsyncIterable<Sources>;
  /** Renders and writes the file. `isRetry` means that the previous attempt has failed. */
  readonly write: (sources: Sources, isRetry: boolean) => Promise<void>;
  /** Whether a failure of the first attempt is retried like a later one. Otherwise it ends the work. */
  readonly retriesFirst: boolean;
  readonly onError: (error: unknown) => void;
  readonly signal: AbortSignal;
}

/** Runs until the signal aborts. Rejects if the sources cannot be followed. */
export async function keepFileCurrent(request: KeepFileRequest): Promise<void> {
  const finished = new AbortController();
  const signal = AbortSignal.any([request.signal, finished.signal]);
  const keeper = new FileKeeper({ ...request, signal });
  const tasks = [keeper.follow(), keeper.run()];
  try {
    await Promise.race(tasks);
  } finally {
    finished.abort();
    await Promise.allSettled(tasks);
  }
}

class FileKeeper {
  readonly #request: KeepFileRequest;
  readonly #loop = new ReconcileLoop();
  readonly #backoff = new RetryBackoff();
  readonly #failures: FailureReporter;
  #latest: Sources | undefined;
  #written: Sources | undefined;
  #nextPassAtMs = Infinity;

  constructor(request: KeepFileRequest) {
    this.#request = request;
    this.#failures = new FailureReporter(request.onError);
  }

  async follow(): Promise<void> {
    for await (const sources of this.#request.follow(this.#request.signal)) {
      this.#latest = sources;
      this.#loop.wake();
    }
  }

  run(): Promise<void> {
    return this.#loop.run({ pass: () => this.#pass(), nextPassAtMs: () => this.#nextPassAtMs }, this.#request.signal);
  }

  async #pass(): Promise<void> {
    const { path, write, retriesFirst, signal } = this.#request;
    const sources = this.#latest;
    if (!sources) return;
    const { isFailing } = this.#failures;
    try {
      if (isFailing || sources !== this.#written || !existsSync(path)) await write(sources, isFailing);
      this.#written = sources;
      this.#failures.reset();
      this.#backoff.reset();
      this.#nextPassAtMs = Date.now() + EXISTENCE_CHECK_INTERVAL_MS;
    } catch (error) {
      if (signal.aborted || (!this.#written && !retriesFirst)) throw error;
      this.#failures.report(error);
      this.#nextPassAtMs = Date.now() + this.#backoff.nextDelayMs();
    }
  }
}
