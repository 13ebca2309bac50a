/** Detects that this process has not run for a while, for example after SIGSTOP or while the machine was asleep. */
import { currentTimestamp, elapsedMs, type Timestamp } from '../timestamp.js';

const CHECKS_PER_PAUSE = 2;

export class PauseDetector {
  readonly #minPauseMs: number;
  readonly #onPause: () => void;
  readonly #timer: NodeJS.Timeout;
  #checkedAt: Timestamp = currentTimestamp();

  /** Calls `onPause` after each pause of at least `minPauseMs`, until `stop` is called. */
  constructor(minPauseMs: number, onPause: () => void) {
    this.#minPauseMs = minPauseMs;
    this.#onPause = onPause;
    this.#timer = setInterval(() => this.check(), minPauseMs / CHECKS_PER_PAUSE);
  }

  /** Reports a pause that has just ended. Other callbacks may run before the timer does, so they can call this. */
  check(): void {
    const now = currentTimestamp();
    const wasPaused = elapsedMs(this.#checkedAt, now) >= this.#minPauseMs;
    this.#checkedAt = now;
    if (wasPaused) this.#onPause();
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
