/** The process beside zkd that ends what a lock guards: here it only listens, and does what a test says. */
import type { WatchdogMessage } from '../../src/runtime/watchdog/watchdog-messages.js';
import type { Watchdog } from '../../src/runtime/watchdog/watchdog-client.js';

export class FakeWatchdog implements Watchdog {
  /** All messages from zkd. */
  readonly messages: WatchdogMessage[] = [];
  readonly ending: Promise<void>;
  readonly gone: Promise<void>;
  isClosed = false;
  /** It tells what it guards to end. */
  end!: () => void;
  /** It is killed. */
  die!: () => void;
  readonly #awaited = new Map<WatchdogMessage['kind'], () => void>();

  constructor() {
    this.ending = new Promise((resolve) => (this.end = resolve));
    this.gone = new Promise((resolve) => (this.die = resolve));
  }

  send(message: WatchdogMessage): void {
    this.messages.push(message);
    this.#awaited.get(message.kind)?.();
  }

  onFindings(): void {
    // It lists no processes.
  }

  close(): void {
    this.isClosed = true;
  }

  /** Resolves at the next message of this kind. Only one call at a time for each kind. */
  waitForMessage(kind: WatchdogMessage['kind']): Promise<void> {
    return new Promise((resolve) => this.#awaited.set(kind, resolve));
  }
}
