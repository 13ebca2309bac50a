/** A fake of the watchdog process, which stops what a lock guards. It only records messages, and a test controls it. */
import type { WatchdogMessage } from '../../src/runtime/watchdog/watchdog-messages.js';
import type { Watchdog } from '../../src/runtime/watchdog/watchdog-client.js';

export class FakeWatchdog implements Watchdog {
  /** All messages from zkd. */
  readonly messages: WatchdogMessage[] = [];
  readonly ending: Promise<void>;
  readonly gone: Promise<void>;
  isClosed = false;
  /** Simulates that the watchdog starts to stop the guarded command. */
  end!: () => void;
  /** Simulates that the watchdog is killed. */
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
