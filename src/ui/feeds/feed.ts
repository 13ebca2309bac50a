/** A feed yields one part of a view: at once, and again when it may have changed. */
import { ZkdError } from '../../errors.js';
import { retryUntil, systemClock } from '../../runtime/async/retry-until.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import type { Inquiry } from '../../sessions/index.js';
import type { Watch, ZooKeeperSession } from '../../zookeeper/index.js';
import type { Ground } from '../ground.js';
import type { Monitor } from '../monitor.js';

export interface FeedContext extends Ground {
  readonly monitor: Monitor;
  readonly signal: AbortSignal;
  /** With the session of the tab. Its warnings are shown with the next data. */
  readonly inquire: () => Promise<Inquiry>;
  /** The ids of the sessions that this process has opened. */
  readonly ownSessions: () => Promise<string[]>;
}

export interface Feed<Data> {
  /** The command that gives the same answer. */
  readonly command: (about: string, ground: Ground) => Advice;
  readonly follow: (about: string, context: FeedContext) => AsyncIterable<Data>;
}

const STEP_MS = 25;
/** After a read, a feed rests this many times as long, so that a large or busy tree does not load the servers. */
const REST_FACTOR = 4;
/** The same if nothing is known to have changed. */
const IDLE_FACTOR = 20;

/** Reads again after `everyMs`, or sooner if `revision` changes. */
export async function* repeat<Data>(
  read: () => Promise<Data>,
  {
    signal,
    everyMs,
    revision = () => 0,
  }: { readonly signal: AbortSignal; readonly everyMs: number; readonly revision?: () => number },
): AsyncGenerator<Data, never, undefined> {
  for (;;) {
    const startedAt = performance.now();
    const seen = revision();
    const data = await read();
    const tookMs = performance.now() - startedAt;
    yield data;
    await systemClock.sleep(Math.min(Math.max(STEP_MS, REST_FACTOR * tookMs), 5000 + tookMs), signal);
    const dueAt = startedAt + Math.max(everyMs, IDLE_FACTOR * tookMs);
    while (revision() === seen && performance.now() < dueAt) await systemClock.sleep(STEP_MS, signal);
  }
}

/** Counts what happens to watches. `revision` throws after a lost connection, so that the data shows as old. */
export class Changes {
  /** Whether the last watch is still set. */
  isWatching = false;
  #count = 0;
  #isLost = false;

  readonly revision = (): number => {
    if (this.#isLost) throw new ZkdError('zookeeper-unavailable', 'The connection to ZooKeeper is lost');
    return this.#count;
  };

  note(): void {
    this.#count += 1;
  }

  follow(watch: Pick<Watch, 'next'>): void {
    this.isWatching = true;
    void watch
      .next()
      .catch(() => 'disconnected')
      .then((signal) => {
        this.isWatching = false;
        this.#isLost = signal === 'disconnected';
        this.note();
      });
  }
}

/** Reads again when something changes below `root`. Such a watch ends only with its session, so it has its own. */
export async function* onTreeChange<Data>(
  root: string,
  read: () => Promise<Data>,
  { connect, signal }: FeedContext,
): AsyncGenerator<Data, void, undefined> {
  const changes = new Changes();
  const { session } = await connect();
  try {
    const watch = await session.watchTree(root, () => changes.note());
    if (watch) changes.follow(watch.connection);
    yield* repeat(read, { signal, everyMs: watch ? 5000 : 1000, revision: changes.revision });
  } finally {
    void closeWhenBack(session);
  }
}

/** Without its connection a session cannot be closed. It would expire, and the doctor would count that. */
export async function closeWhenBack(session: ZooKeeperSession): Promise<void> {
  await retryUntil(async () => session.state !== 'disconnected' || undefined, {
    timeoutMs: session.timeoutMs,
    intervalMs: 100,
  });
  await session.close();
}
