/** A feed yields the data for one part of a view: once at the start, and again whenever it may have changed. */
import { ZkdError } from '../../errors.js';
import { systemClock, waitUntil } from '../../runtime/async/retry-until.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import type { LookupContext } from '../../servers/sessions/index.js';
import type { Watch, ZooKeeperSession } from '../../zookeeper/index.js';
import type { UiContext } from '../context.js';
import type { StatusMonitor } from '../monitor.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface FeedContext extends UiContext {
  readonly monitor: StatusMonitor;
  readonly signal: AbortSignal;
  /** Returns a context for reading from ZooKeeper with the tab's session. Warnings appear with the feed's next data. */
  readonly openLookup: () => Promise<LookupContext>;
  /** Returns the ids of the sessions that this process has opened. */
  readonly listOwnSessions: () => Promise<string[]>;
  /** Marks the data in the browser as stale until the feed yields again. */
  readonly onSlowRead: () => void;
}

export interface Feed<Data> {
  /** Returns the zkd command that prints the same data. */
  readonly command: (argument: string, context: UiContext) => Advice;
  readonly follow: (argument: string, context: FeedContext) => AsyncIterable<Data>;
  /** Returns whether this data only reports progress, so that the result and its warnings are still to come. */
  isProgress?(data: Data): boolean;
  /** Returns how much longer than usual to wait after this error, before the feed starts again. */
  readonly retryDelayMs?: (error: unknown) => number;
}

const POLL_INTERVAL_MS = 25;
/** A feed pauses this many times as long as its read took, so that a large or busy tree cannot overload the servers. */
const PAUSE_FACTOR = 4;
/** If no change was reported, a feed waits at least this many times as long as its read took before it reads again. */
const IDLE_PAUSE_FACTOR = 20;
/** The longest pause after a read, in addition to the time that the read took. */
const MAX_PAUSE_MS = 5000;
const SLOW_READ_MS = 15_000;

interface PollOptions {
  readonly signal: AbortSignal;
  readonly intervalMs: number;
  /** Returns a number that changes whenever the data may have changed. */
  readonly revision?: () => number;
  /** Returns true to read again before `intervalMs` has passed. */
  readonly isDue?: () => boolean;
  readonly onSlowRead?: () => void;
}

/** Yields the result of `read` at once, and again after `intervalMs` or as soon as `revision` changes. */
export async function* poll<Data>(
  read: () => Promise<Data>,
  { signal, intervalMs, revision = () => 0, isDue = () => false, onSlowRead }: PollOptions,
): AsyncGenerator<Data, never, undefined> {
  let lastDurationMs = 0;
  for (;;) {
    const startedAt = performance.now();
    const lastRevision = revision();
    const slowReadTimer = setTimeout(() => onSlowRead?.(), SLOW_READ_MS).unref();
    const data = await read().finally(() => clearTimeout(slowReadTimer));
    const durationMs = performance.now() - startedAt;
    yield data;
    const pauseMs = Math.max(POLL_INTERVAL_MS, PAUSE_FACTOR * durationMs);
    await systemClock.sleep(Math.min(pauseMs, MAX_PAUSE_MS + durationMs), signal);
    // A single slow read shows that a server has stalled, and not that the read is costly.
    const usualDurationMs = Math.min(durationMs, lastDurationMs);
    lastDurationMs = durationMs;
    const dueAt = startedAt + Math.max(intervalMs, IDLE_PAUSE_FACTOR * usualDurationMs);
    while (revision() === lastRevision && !isDue() && performance.now() < dueAt)
      await systemClock.sleep(POLL_INTERVAL_MS, signal);
  }
}

/**
 * Polls `read`, and reads again when the status changes. Polling starts only after the first status has arrived,
 * because `read` would delay that status.
 */
export async function* pollOnStatusChange<Data>(
  read: () => Promise<Data>,
  { monitor, ...options }: PollOptions & Pick<FeedContext, 'monitor'>,
): AsyncGenerator<Data, void, undefined> {
  await monitor.status.read(options.signal);
  yield* poll(read, { ...options, revision: () => monitor.revision });
}

/** Counts watch events. `revision` throws after a lost connection, so that the data is marked as stale. */
export class ChangeCounter {
  /** Whether the last watch is still set. */
  isWatching = false;
  #count = 0;
  #isLost = false;

  readonly revision = (): number => {
    if (this.#isLost) throw new ZkdError('zookeeper-unavailable', 'The connection to ZooKeeper was lost');
    return this.#count;
  };

  increment(): void {
    this.#count += 1;
  }

  follow(watch: Pick<Watch, 'next'>): void {
    this.isWatching = true;
    void watch
      .next()
      .catch(ignoreError('A failed watch is handled like a lost connection', { fallback: 'disconnected' }))
      .then((signal) => {
        this.isWatching = false;
        this.#isLost = signal === 'disconnected';
        this.increment();
      });
  }
}

/**
 * Polls `read`, and reads again when something changes below `root`. It opens its own session, because a recursive
 * watch ends only with its session.
 */
export async function* pollOnTreeChange<Data>(
  root: string,
  read: () => Promise<Data>,
  { connect, signal, onSlowRead }: FeedContext,
): AsyncGenerator<Data, void, undefined> {
  const changes = new ChangeCounter();
  const { session } = await connect();
  try {
    const watch = await session.watchTree(root, () => changes.increment());
    if (watch) changes.follow(watch.connection);
    yield* poll(read, { signal, onSlowRead, intervalMs: watch ? 5000 : 1000, revision: changes.revision });
  } finally {
    void closeWhenReconnected(session);
  }
}

/**
 * Waits for a session to reconnect, and then closes it. A session that is closed while it is disconnected expires on
 * the servers instead, and `zkd doctor` would report the expiry.
 */
export async function closeWhenReconnected(session: ZooKeeperSession): Promise<void> {
  await waitUntil(() => session.state !== 'disconnected', {
    timeoutMs: session.timeoutMs,
    intervalMs: 100,
  });
  await session.close();
}
