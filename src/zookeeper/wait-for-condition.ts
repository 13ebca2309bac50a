/** Waits until a condition on the data of ZooKeeper holds, across elections, expired sessions and outages. */
import { messageOf, ZkdError } from '../errors.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import { retryDuringOutage } from '../runtime/async/retry-during-outage.js';
import { systemClock } from '../runtime/async/retry-until.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { unlessAborted } from '../runtime/process/interruption.js';
import { formatDurationMs } from '../runtime/text/quantities.js';
import type { Watch, ZooKeeperSession } from './port.js';

const POLL_INTERVAL_MS = 500;

/** The result of a check whose condition does not hold yet. */
interface Pending {
  /** What the check has seen, as a sentence without a full stop. */
  readonly state: string;
  /** Fires when the state may have changed. Without a watch, the condition is polled. */
  readonly watch?: Watch;
}

export type CheckResult<T> = { readonly value: T } | Pending;

export interface Condition<T> {
  readonly check: (session: ZooKeeperSession) => Promise<CheckResult<T>>;
  /** Creates the error for a wait that has timed out. The message includes the last state. */
  readonly timeoutError: (message: string) => ZkdError;
}

export interface WaitContext {
  /** Opens a session, and gives up when the signal aborts. */
  readonly open: (signal: AbortSignal) => Promise<ZooKeeperSession>;
  readonly signal: AbortSignal;
  /** The time limit of the whole wait. Without it, the wait is unlimited. */
  readonly timeoutMs: number | undefined;
  /** Called with each new reason to wait: a state of the condition, or the cause of an outage. */
  readonly onWaiting: (reason: string) => void;
}

/**
 * Returns the value of the first check whose condition holds. At the timeout, rejects with the condition's error, or
 * with the outage if the current state is unknown. The first attempt may exceed the timeout, so that there is always
 * a state or a cause to report.
 */
export function waitForCondition<T>(condition: Condition<T>, context: WaitContext): Promise<T> {
  return new ConditionWait(condition, context).run();
}

const connectionLostError = (): ZkdError =>
  new ZkdError('zookeeper-unavailable', 'The connection to ZooKeeper was lost', {
    details: { reason: 'connection-lost', path: null },
  });

class ConditionWait<T> {
  readonly #condition: Condition<T>;
  readonly #context: WaitContext;
  readonly #startedAt = systemClock.now();
  /** Aborts at the timeout, and when the wait has ended. */
  readonly #end = new AbortController();
  readonly #signal: AbortSignal;
  #session: ZooKeeperSession | undefined;
  #lastState: string | undefined;
  /** The outage since the last check, if there is one. */
  #outage: ZkdError | undefined;
  #lastReason: string | undefined;

  constructor(condition: Condition<T>, context: WaitContext) {
    this.#condition = condition;
    this.#context = context;
    this.#signal = AbortSignal.any([context.signal, this.#end.signal]);
  }

  async run(): Promise<T> {
    const signal = this.#signal;
    const onOutage = (error: unknown): void => {
      this.#outage = error as ZkdError;
      this.#report(messageOf(error));
    };
    try {
      const attempts = retryDuringOutage({ signal, onOutage }, (onRecovered) => this.#waitInSession(onRecovered));
      return await unlessAborted(attempts, signal);
    } finally {
      this.#end.abort();
    }
  }

  /** Checks the condition until it holds or the connection is lost. A wait owns nothing, so any new session will do. */
  #waitInSession(onRecovered: () => void): Promise<T> {
    return withCleanUp(async (defer) => {
      const session = await this.#context.open(this.#signal);
      defer(() => session.close());
      this.#session = session;
      // A follower that lags could show a state that was already over when the wait started.
      await session.sync('/');
      for (;;) {
        const result = await this.#condition.check(session);
        if ('value' in result) return result.value;
        onRecovered();
        this.#outage = undefined;
        this.#lastState = result.state;
        this.#report(result.state);
        await this.#waitForChange(result);
      }
    });
  }

  async #waitForChange({ watch }: Pending): Promise<void> {
    if (!watch) return systemClock.sleep(POLL_INTERVAL_MS, this.#signal);
    const event = await unlessAborted(watch.next(), this.#signal);
    if (event === 'disconnected') throw connectionLostError();
  }

  #report(reason: string): void {
    const isFirst = this.#lastReason === undefined;
    if (reason !== this.#lastReason) this.#context.onWaiting(reason);
    this.#lastReason = reason;
    if (isFirst) this.#scheduleTimeout();
  }

  #scheduleTimeout(): void {
    const { timeoutMs } = this.#context;
    if (timeoutMs === undefined) return;
    const remainingMs = Math.max(0, this.#startedAt + timeoutMs - systemClock.now());
    systemClock
      .sleep(remainingMs, this.#signal)
      .then(() => this.#end.abort(this.#timeoutError(timeoutMs)), ignoreError('The wait has ended before its timeout'));
  }

  #timeoutError(timeoutMs: number): ZkdError {
    const prefix = `Timed out after ${formatDurationMs(timeoutMs)}`;
    const isCurrent = this.#outage === undefined && this.#session?.state === 'connected';
    if (isCurrent) return this.#condition.timeoutError(`${prefix}. ${this.#lastState ?? ''}`);
    const { code, message, suggestions, details } = this.#outage ?? connectionLostError();
    const lastSeen = this.#lastState === undefined ? '' : `\nLast seen: ${this.#lastState}`;
    return new ZkdError(code, `${prefix}. ${message}${lastSeen}`, { suggestions, details });
  }
}
