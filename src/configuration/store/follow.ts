/** Follows a configuration: returns it at the start and after each change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode, hasReason, isUnavailable, ZkdError } from '../../errors.js';
import { retryDuringOutage } from '../../runtime/async/outlast.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { SessionSource, ZooKeeperSession } from '../../zookeeper/index.js';
import { watchTree, type ZnodeEvent } from '../../znodes/index.js';
import { isConcerned, keyOfPath } from './keys.js';
import { ConfigurationReader, type Configuration, type KeyRange } from './read.js';
import { statePath } from './state.js';
import { Notifier } from '../../runtime/async/notifier.js';

export interface FollowRequest extends KeyRange {
  /** How long nothing must have changed before the configuration is read; 100 by default. */
  readonly settleMs?: number | undefined;
}

const SETTLE_MS = 100;
const LONGEST_MS = 10_000;

/** The maximum time to wait if changes never stop. */
export const longestSettling = (settleMs: number): number => Math.max(LONGEST_MS, settleMs);

/**
 * Yields the configuration at the start, and again when a key was created or deleted or its value has changed. Before
 * that, it waits until nothing has changed for `settleMs`, nor during the read, but at most for {@link
 * longestSettling}. Every configuration is complete, as `readConfiguration` returns it. Sends no requests while nothing
 * changes.
 *
 * Survives lost connections and sessions of any duration; the next configuration includes what changed meanwhile.
 * Rejects with the signal's reason, with `zookeeper-unavailable` if ZooKeeper cannot be reached at the start, and with
 * `denied` if the root may not be read.
 */
export async function* followConfiguration(
  context: SessionSource,
  { settleMs = SETTLE_MS, ...range }: FollowRequest,
): AsyncGenerator<Configuration, never, undefined> {
  const over = new AbortController();
  const signal = AbortSignal.any([context.signal, over.signal]);
  const followed = new Followed({ ...context, signal }, range);
  // Aborts a signal instead of racing this promise with each wait: every race would add a handler to this long-lived
  // promise, which is a memory leak.
  followed.watch().catch((error: unknown) => over.abort(error));
  let last: Configuration | undefined;
  try {
    for (;;) {
      await unlessAborted(followed.news(), signal);
      const now = await unlessAborted(last ? followed.settled(settleMs) : followed.read(), signal);
      if (last && isSame(last, now)) continue;
      last = now;
      yield now;
    }
  } finally {
    over.abort();
    await followed.ended();
  }
}

class Followed {
  readonly #context: SessionSource;
  readonly #range: KeyRange;
  readonly #reader: ConfigurationReader;
  /** The session opened last. */
  #session: ZooKeeperSession | undefined;
  #watching: readonly Promise<void>[] = [];
  /** Number of watches that have not been set for the first time yet. */
  #unarmed = 2;
  /** Names of the keys and folders that were written since the last read. */
  #touched = new Set<string>();
  #hasNews = true;
  #newsAtMs = 0;
  readonly #notifier = new Notifier();

  constructor(context: SessionSource, range: KeyRange) {
    this.#context = context;
    this.#range = range;
    this.#reader = new ConfigurationReader(range, context.signal);
  }

  /** Watches until it fails or the signal aborts. */
  async watch(): Promise<void> {
    const { root, prefix } = this.#range;
    const { signal, onConnection } = this.#context;
    const onStart = (): void => {
      this.#unarmed -= 1;
      this.#tell();
    };
    const context = { open: () => this.#open(), signal, onStart };
    // Every change by zkd sets this node. Only one of the two watches reports the state of the connection.
    const state = watchTree(
      { path: statePath(root), recursive: false },
      { ...context, ...(onConnection && { onConnection }) },
    );
    const shouldWatch = (path: string): boolean => isConcerned(keyOfPath(root, path), prefix);
    const nodes = watchTree({ path: root, recursive: true, shouldWatch }, context);
    const follow = async (events: AsyncIterable<ZnodeEvent>, onPath: (path: string) => void): Promise<void> => {
      for await (const { path } of events) {
        onPath(path);
        this.#tell();
      }
    };
    const onNode = (path: string): void => {
      const name = keyOfPath(root, path);
      if (name !== undefined) this.#touched.add(name);
    };
    this.#watching = [follow(state, () => undefined), follow(nodes, onNode)];
    await Promise.all(this.#watching);
  }

  /** Resolves when the sessions are closed after an abort. */
  async ended(): Promise<void> {
    await Promise.allSettled(this.#watching);
  }

  /** Resolves when something has changed since the last read; the first time, when all watches are set. */
  async news(): Promise<void> {
    while (this.#unarmed > 0 || !this.#hasNews) await this.#notifier.next();
  }

  /** Waits until nothing has changed for `settleMs`, then reads. Repeats this if something changes during the read. */
  async settled(settleMs: number): Promise<Configuration> {
    const endsAt = performance.now() + longestSettling(settleMs);
    for (;;) {
      const leftMs = (): number => Math.min(this.#newsAtMs + settleMs, endsAt) - performance.now();
      while (leftMs() > 0) await sleep(Math.ceil(leftMs()), undefined, { signal: this.#context.signal });
      const now = await this.read();
      if (!this.#hasNews || performance.now() >= endsAt) return now;
    }
  }

  /** Reads the configuration, and waits for a session that responds. */
  read(): Promise<Configuration> {
    const isOutage = (error: unknown): boolean => isUnavailable(error) || hasReason(error, 'closed');
    return retryDuringOutage({ signal: this.#context.signal, isOutage }, () => {
      const touched = this.#touched;
      this.#touched = new Set();
      this.#hasNews = false;
      if (!this.#session) throw new TypeError('The configuration is read before it is watched');
      return this.#reader.read(this.#session, touched);
    });
  }

  /**
   * Rejects if ZooKeeper cannot be reached before all watches are set. Later it retries, even if the engine that
   * provides the servers' addresses is unavailable.
   */
  async #open(): Promise<ZooKeeperSession> {
    const { open, signal } = this.#context;
    const isOutage = (error: unknown): boolean =>
      this.#unarmed === 0 && error instanceof ZkdError && !hasCode(error, 'usage', 'denied');
    return (this.#session = await retryDuringOutage({ signal, isOutage }, open));
  }

  #tell(): void {
    [this.#hasNews, this.#newsAtMs] = [true, performance.now()];
    this.#notifier.notify();
  }
}

/** Whether both have the same keys, values and unreadable nodes. */
function isSame(one: Configuration, other: Configuration): boolean {
  if (one.keys.size !== other.keys.size || one.denied.join('\n') !== other.denied.join('\n')) return false;
  for (const [key, { value }] of one.keys) {
    const now = other.keys.get(key);
    if (!now || !value.equals(now.value)) return false;
  }
  return true;
}
