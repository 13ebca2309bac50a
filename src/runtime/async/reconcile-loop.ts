/**
 * The reconcile loop that load balancers and configuration delivery use to keep containers consistent with ZooKeeper
 * and an engine. A change in ZooKeeper or on the engine starts another pass. The loop waits while either is
 * unavailable.
 */
import { Notifier } from './notifier.js';
import { pause } from './pause.js';

/** The interval at which all containers are listed again, in addition to following the engine's events. */
export const RESYNC_MS = 30_000;
/** Changes within this time lead to a single pass. */
const DEBOUNCE_MS = 5;

export interface ReconcilePasses {
  pass(): Promise<void>;
  /** Returns the time at which another pass is due even without a change, or `Infinity` if there is none. */
  nextPassAtMs(): number;
}

export class ReconcileLoop {
  readonly #notifier = new Notifier();
  #isDue = false;

  /** Reports a change: another pass starts after the current one. */
  wake(): void {
    this.#isDue = true;
    this.#notifier.notify();
  }

  /** Tells the loop that the result of `nextPassAtMs` has changed. */
  reschedule(): void {
    this.#notifier.notify();
  }

  /** Runs one pass after another until the signal aborts. Rejects if a pass does. */
  async run(passes: ReconcilePasses, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#isDue = false;
      await passes.pass();
      await this.#waitUntilDue(passes, signal);
      await pause(DEBOUNCE_MS, signal);
    }
  }

  async #waitUntilDue(passes: ReconcilePasses, signal: AbortSignal): Promise<void> {
    while (!this.#isDue && !signal.aborted) {
      const waitMs = Math.min(passes.nextPassAtMs() - Date.now(), RESYNC_MS);
      if (waitMs <= 0) return;
      const woken = this.#notifier.next();
      const idle = new AbortController();
      await Promise.race([woken, pause(waitMs, AbortSignal.any([signal, idle.signal]))]);
      idle.abort();
    }
  }
}
