/**
 * Finds out whether this process still holds a lease. A process that was suspended does not know that its session has
 * expired, so ZooKeeper's leader has to confirm the lease. A request without a response proves nothing: the session
 * survives a frozen leader and an election.
 */
import { hasCode, hasReason, isInterruption, messageOf, ZkdError } from '../../../errors.js';
import { pause } from '../../../runtime/async/pause.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { currentTimestamp, elapsedMs } from '../../../runtime/timestamp.js';
import { sendProof, type ZooKeeperSession } from '../../../zookeeper/index.js';

export interface LeaseCheckOptions {
  /** How long to wait for a confirmation in addition to the session timeout, since an election renews all sessions. */
  readonly timeoutMs: number;
  /** Ends the wait. A clean-up after the abort still gets one attempt for each change. */
  readonly signal: AbortSignal;
  /** Called with a warning when a wait starts. */
  readonly onDelay: (warning: string) => void;
}

const RETRY_DELAY_MS = 200;

/** Whether a request has got no response, although its session may be alive. */
export const isUnanswered = (error: unknown): boolean => hasReason(error, 'timeout', 'connection-lost');

export class LeaseCheck {
  /** The error with the reason `lease-lost`, once the lease is lost or zkd has given up waiting. It is final. */
  loss: ZkdError | undefined;
  /** How often ZooKeeper has failed to respond in time. */
  delayCount = 0;
  #isDelayed = false;

  constructor(
    private readonly session: ZooKeeperSession,
    private readonly path: string,
    private readonly options: LeaseCheckOptions,
  ) {}

  /** Resolves when ZooKeeper has confirmed the lease just now, and otherwise rejects with {@link loss}. */
  async confirm(): Promise<void> {
    try {
      if (!this.loss) await this.#requestUntilConfirmed();
    } catch (error) {
      this.loss ??= this.#toLoss(error);
    }
    if (this.loss) throw this.loss;
  }

  /** Counts a request without a timely response, and warns unless the wait has already started. */
  recordDelay(): void {
    this.delayCount += 1;
    if (this.#isDelayed || this.options.signal.aborted) return;
    this.#isDelayed = true;
    const limit = formatDurationMs(this.#limitMs);
    this.options.onDelay(`Waiting up to ${limit} for ZooKeeper to confirm that zkd still holds its lock`);
  }

  get #limitMs(): number {
    return this.session.timeoutMs + this.options.timeoutMs;
  }

  async #requestUntilConfirmed(): Promise<void> {
    const { signal } = this.options;
    const limitMs = this.#limitMs;
    const startedAt = performance.now();
    for (let attempt = 1; !this.loss; attempt += 1) {
      if (await this.#isConfirmed()) {
        this.#isDelayed = false;
        return;
      }
      this.recordDelay();
      signal.throwIfAborted();
      // The first attempt may have used up the time because this process was suspended.
      if (attempt > 1 && performance.now() - startedAt >= limitMs)
        throw new ZkdError('timeout', `there was no response within ${formatDurationMs(limitMs)}`);
      await pause(RETRY_DELAY_MS, signal);
    }
  }

  async #isConfirmed(): Promise<boolean> {
    try {
      const sentAt = await sendProof(this.session, this.path);
      // The response may have been delayed, or the process may have been suspended before it read the response.
      return elapsedMs(sentAt, currentTimestamp()) < this.session.timeoutMs / 2;
    } catch (error) {
      if (!isUnanswered(error)) throw error;
      return false;
    }
  }

  #toLoss(error: unknown): ZkdError {
    const message = `zkd has stopped changing containers, because ${describeLoss(error)}`;
    const code = hasReason(error, 'no-node') ? 'conflict' : 'zookeeper-unavailable';
    const suggestions = ['Unless another command has replaced this change, run the same command again'];
    const mayHaveStalled = hasReason(error, 'session-expired') || hasCode(error, 'timeout');
    if (mayHaveStalled) suggestions.push('If ZooKeeper stalls, raise --session-timeout');
    const loss = new ZkdError(code, message, { suggestions, details: { reason: 'lease-lost', path: this.path } });
    // An interrupted command exits with the code of its signal.
    const interruption: unknown = this.options.signal.reason;
    if (!(interruption instanceof ZkdError)) return loss;
    return loss.with({ code: interruption.code });
  }
}

function describeLoss(error: unknown): string {
  if (hasReason(error, 'no-node')) return 'its lock in ZooKeeper was removed';
  if (hasReason(error, 'session-expired')) return 'it has lost its lock: the ZooKeeper session has expired';
  if (isInterruption(error)) return 'it was interrupted while it waited for ZooKeeper to confirm its lock';
  return `ZooKeeper has not confirmed its lock: ${messageOf(error)}`;
}
