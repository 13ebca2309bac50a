/** Follows a configuration: returns it at the start and after each change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { hasCode, hasReason, isUnavailable, ZkdError } from '../../../errors.js';
import { retryDuringOutage } from '../../../runtime/async/retry-during-outage.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import type { SessionSource, ZooKeeperSession } from '../../../zookeeper/index.js';
import { watchTree, type ZnodeEvent } from '../../../znodes/index.js';
import { isRelevantToPrefix, keyOfPath } from './keys.js';
import { ConfigurationReader, type Configuration, type KeyRange } from './read.js';
import { statePath } from './state.js';
import { Notifier } from '../../../runtime/async/notifier.js';
import { RetryBackoff } from '../../../runtime/async/backoff.js';
import { FailureReporter } from '../../../runtime/async/failure-reporter.js';

export interface FollowRequest extends KeyRange {
  /** How long the keys must stay unchanged before the configuration is read. The default is 100 ms. */
  readonly settleMs?: number;
}

const DEFAULT_SETTLE_MS = 100;
const MAX_SETTLE_MS = 10_000;
const ACCESS_CHECK_INTERVAL_MS = 2000;
/** A server fires no watch for a node that the session may not read, so only a new read finds such a change. */
const RESYNC_INTERVAL_MS = 5 * 60_000;

/** Returns the maximum time to wait if changes never stop. */
export const maxSettleMs = (settleMs: number): number => Math.max(MAX_SETTLE_MS, settleMs);

/**
 * Yields the configuration at the start, and again when a key was created or deleted or its value or type has changed.
 * After a change, it waits until the keys have been unchanged for `settleMs`, and starts over if they change during the
 * read. It waits no longer than {@link maxSettleMs}. Every configuration is consistent, as with `readConfiguration`. It
 * sends no requests while nothing changes, except to check whether an unreadable key has become readable, and to read
 * all keys again every five minutes.
 *
 * Survives lost connections and sessions of any duration; the next configuration includes what changed meanwhile.
 * Rejects with the signal's reason, with `zookeeper-unavailable` if ZooKeeper cannot be reached at the start, and with
 * `denied` if the root is not readable.
 */
export async function* followConfiguration(
  context: SessionSource,
  { settleMs = DEFAULT_SETTLE_MS, ...range }: FollowRequest,
): AsyncGenerator<Configuration, never, undefined> {
  const finished = new AbortController();
  const signal = AbortSignal.any([context.signal, finished.signal]);
  const watcher = new ConfigurationWatcher({ ...context, signal }, range);
  // A failure aborts the signal. Racing this long-lived promise with each wait would leak a handler every time.
  watcher.watch().catch((error: unknown) => finished.abort(error));
  let last: Configuration | undefined;
  try {
    for (;;) {
      await unlessAborted(watcher.waitForChange(), signal);
      const current = await unlessAborted(last ? watcher.readWhenSettled(settleMs) : watcher.read(), signal);
      if (last && isSame(last, current)) continue;
      last = current;
      yield current;
    }
  } finally {
    finished.abort();
    await watcher.waitUntilClosed();
  }
}

/**
 * Works like {@link followConfiguration}, for a caller that cannot exit. After the first configuration, a failure is
 * reported, and the watch starts again with a back-off.
 */
export async function* followDespiteErrors(
  context: SessionSource,
  request: FollowRequest,
  onError: (error: unknown) => void,
): AsyncGenerator<Configuration, never, undefined> {
  const backoff = new RetryBackoff();
  const failures = new FailureReporter(onError);
  let hasStarted = false;
  for (;;) {
    try {
      for await (const configuration of followConfiguration(context, request)) {
        hasStarted = true;
        backoff.reset();
        failures.reset();
        yield configuration;
      }
    } catch (error) {
      if (!hasStarted || context.signal.aborted) throw error;
      failures.report(error);
    }
    await sleep(backoff.nextDelayMs(), undefined, { signal: context.signal });
  }
}

class ConfigurationWatcher {
  readonly #context: SessionSource;
  readonly #range: KeyRange;
  #reader: ConfigurationReader;
  /** The most recently opened session. */
  #session: ZooKeeperSession | undefined;
  #watching: readonly Promise<void>[] = [];
  /** Number of watches that have not been set for the first time yet. */
  #pendingWatches = 2;
  /** Names of the keys and folders that were written since the last read. */
  #touched = new Set<string>();
  /** The nodes that a read or the watch had no permission for, since the watch has last started. */
  readonly #denied = new Set<string>();
  readonly #denials = new Notifier();
  #hasChanged = true;
  #changedAtMs = 0;
  readonly #notifier = new Notifier();

  constructor(context: SessionSource, range: KeyRange) {
    this.#context = context;
    this.#range = range;
    this.#reader = new ConfigurationReader(range, context.signal);
  }

  /** Watches the root and its state until a watch fails or the signal aborts. */
  async watch(): Promise<void> {
    const { root, prefix } = this.#range;
    const { signal, onConnection } = this.#context;
    const onStart = (): void => {
      this.#pendingWatches = Math.max(this.#pendingWatches - 1, 0);
      // An earlier watch may have missed changes, so all keys are read.
      this.#reader = new ConfigurationReader(this.#range, signal);
      this.#recordChange();
    };
    const context = { open: () => this.#open(), signal, onStart };
    // Every change by zkd updates the state znode. Only this watch reports the connection state, to avoid duplicates.
    const state = watchTree({ path: statePath(root), recursive: false }, { ...context, onConnection });
    const shouldWatch = (path: string): boolean => isRelevantToPrefix(keyOfPath(root, path), prefix);
    const follow = async (events: AsyncIterable<ZnodeEvent>, onPath: (path: string) => void): Promise<void> => {
      for await (const { path } of events) {
        onPath(path);
        this.#recordChange();
      }
    };
    const onNode = (path: string): void => {
      const name = keyOfPath(root, path);
      if (name !== undefined) this.#touched.add(name);
    };
    const onDenied = (path: string): void => this.#recordDenial(path);
    // A watch leaves out the nodes that it could not read, so it starts again when one of them becomes readable.
    const followNodes = async (): Promise<never> => {
      for (;;) {
        const outdated = new AbortController();
        const current = { ...context, onDenied, signal: AbortSignal.any([signal, outdated.signal]) };
        const following = follow(watchTree({ path: root, recursive: true, shouldWatch }, current), onNode);
        try {
          const resync = systemClock.sleep(RESYNC_INTERVAL_MS, current.signal);
          await Promise.race([following, resync, this.#waitForAccess(current.signal)]);
        } finally {
          outdated.abort();
          await Promise.allSettled([following]);
        }
      }
    };
    this.#watching = [follow(state, () => undefined), followNodes()];
    await Promise.all(this.#watching);
  }

  /** Resolves when an unreadable node has become readable or is gone. This polls, because a new ACL fires no watch. */
  async #waitForAccess(signal: AbortSignal): Promise<void> {
    const isAccessible = async (path: string): Promise<boolean> => {
      try {
        await this.#session?.get(path);
        return true;
      } catch (error) {
        logIgnoredError('The watch reports a lost connection, and the next check repeats this one', error);
        return hasReason(error, 'no-node');
      }
    };
    for (;;) {
      while (this.#denied.size === 0) await unlessAborted(this.#denials.next(), signal);
      await systemClock.sleep(ACCESS_CHECK_INTERVAL_MS, signal);
      const results = await Promise.all([...this.#denied].map(isAccessible));
      if (!results.includes(true)) continue;
      this.#denied.clear();
      return;
    }
  }

  /** Resolves when the sessions are closed after an abort. */
  async waitUntilClosed(): Promise<void> {
    await Promise.allSettled(this.#watching);
  }

  /**
   * Resolves when something has changed since the last read. The first call resolves as soon as all watches are set.
   */
  async waitForChange(): Promise<void> {
    while (this.#pendingWatches > 0 || !this.#hasChanged) await this.#notifier.next();
  }

  /** Waits until nothing has changed for `settleMs`, then reads. Repeats this if something changes during the read. */
  async readWhenSettled(settleMs: number): Promise<Configuration> {
    const deadline = performance.now() + maxSettleMs(settleMs);
    for (;;) {
      const remainingMs = (): number => Math.min(this.#changedAtMs + settleMs, deadline) - performance.now();
      while (remainingMs() > 0) await sleep(Math.ceil(remainingMs()), undefined, { signal: this.#context.signal });
      const current = await this.read();
      if (!this.#hasChanged || performance.now() >= deadline) return current;
    }
  }

  /** Reads the configuration, retrying while ZooKeeper is unavailable. */
  read(): Promise<Configuration> {
    const isOutage = (error: unknown): boolean => isUnavailable(error) || hasReason(error, 'closed');
    return retryDuringOutage({ signal: this.#context.signal, isOutage }, async () => {
      const touched = this.#touched;
      this.#touched = new Set();
      this.#hasChanged = false;
      if (!this.#session) throw new TypeError('The configuration is read before it is watched');
      const configuration = await this.#reader.read(this.#session, touched);
      for (const path of configuration.denied) this.#recordDenial(path);
      return configuration;
    });
  }

  /**
   * Opens a session. Before all watches have been set, this rejects if ZooKeeper cannot be reached. Afterwards it keeps
   * retrying, even if the engine that provides the servers' addresses is unavailable.
   */
  async #open(): Promise<ZooKeeperSession> {
    const { open, signal } = this.#context;
    const isOutage = (error: unknown): boolean =>
      this.#pendingWatches === 0 && error instanceof ZkdError && !hasCode(error, 'usage', 'denied');
    const session = await retryDuringOutage({ signal, isOutage }, open);
    this.#session = session;
    return session;
  }

  #recordDenial(path: string): void {
    this.#denied.add(path);
    this.#denials.notify();
  }

  #recordChange(): void {
    this.#hasChanged = true;
    this.#changedAtMs = performance.now();
    this.#notifier.notify();
  }
}

/** Whether two configurations have the same keys, values, types and unreadable nodes. */
function isSame(a: Configuration, b: Configuration): boolean {
  if (a.keys.size !== b.keys.size || a.denied.join('\n') !== b.denied.join('\n')) return false;
  for (const [key, { value, type }] of a.keys) {
    const current = b.keys.get(key);
    if (!current || !value.equals(current.value)) return false;
    if (type !== current.type) return false;
  }
  return isDeepStrictEqual(a.collections, b.collections) && isDeepStrictEqual(a.deniedTypes, b.deniedTypes);
}
