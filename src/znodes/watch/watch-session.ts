/**
 * Wraps the ZooKeeper session that a watch currently uses: sends its requests, and tracks its connection and errors.
 */
import { hasReason, ZkdError } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import type { Watch, ZooKeeperSession } from '../../zookeeper/index.js';
import { CONCURRENCY } from '../tree/pace.js';
import type { ReportedNodes } from './reported-nodes.js';
import type { WatchContext } from './watch-request.js';
import { Notifier } from '../../runtime/async/notifier.js';

export class WatchSession {
  isConnected = true;
  isStopped = false;
  readonly session: ZooKeeperSession;
  readonly #path: string;
  readonly #onConnection: WatchContext['onConnection'];
  readonly #reported: ReportedNodes;
  readonly #queue = new WorkPool(CONCURRENCY);
  #expiry: NodeJS.Timeout | undefined;
  #failure: Error | undefined;
  readonly #notifier = new Notifier();

  constructor(
    session: ZooKeeperSession,
    path: string,
    onConnection: WatchContext['onConnection'],
    reported: ReportedNodes,
  ) {
    this.session = session;
    this.#path = path;
    this.#onConnection = onConnection;
    this.#reported = reported;
    reported.onEvent = () => this.#notifier.notify();
  }

  /** Resolves when there may be events; rejects when the session is over. */
  async waitForEvents(): Promise<void> {
    const { events } = this.#reported;
    if (this.#failure === undefined && events.length === 0) await this.#notifier.next();
    if (events.length === 0 && this.#failure !== undefined) throw this.#failure;
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.#expiry);
  }

  /** Runs work in the background. If the work fails, `waitForEvents` rejects with its error. */
  async runInBackground(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!this.isStopped) this.#fail(error as Error);
    }
  }

  /** Sends a request, respecting the concurrency limit. Rejects if there is no permission to read the watched root. */
  async send<T>(path: string, request: (session: ZooKeeperSession) => Promise<T>): Promise<T | 'gone' | 'denied'> {
    try {
      return await this.#queue.run(() => request(this.session));
    } catch (error) {
      if (hasReason(error, 'no-node')) return 'gone';
      if (!hasReason(error, 'no-auth') || path === this.#path) throw error;
      this.#reported.markDenied(path);
      return 'denied';
    }
  }

  /** Resolves when the watch has fired. */
  async waitUntilFired(watch: Watch): Promise<void> {
    for (let signal = await watch.next(); signal !== 'fired'; signal = await watch.next())
      this.setConnected(signal === 'connected');
  }

  /**
   * Reports a lost or restored connection only once, although every watch signals it. If the connection stays lost for
   * the session timeout, the session is treated as expired.
   */
  setConnected(isConnected: boolean): void {
    if (this.isStopped || isConnected === this.isConnected) return;
    this.isConnected = isConnected;
    clearTimeout(this.#expiry);
    if (!isConnected) this.#expiry = setTimeout(() => this.#expire(), this.session.timeoutMs);
    this.#onConnection?.(isConnected);
  }

  #expire(): void {
    const details = { reason: 'connection-lost', path: this.#path } as const;
    const message = 'The connection to ZooKeeper was lost, and the session has expired';
    this.#fail(new ZkdError('zookeeper-unavailable', message, { details }));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#notifier.notify();
  }
}
