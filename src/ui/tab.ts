/** Runs the feeds of one browser tab. The feeds share a ZooKeeper session, so closing the tab removes their watches. */
import { firstErrorOf } from '../runtime/async/clean-up.js';
import type { ConnectedSession } from '../servers/connection/index.js';
import { hasReason, messageOf, ZkdError } from '../errors.js';
import { retryUntilAborted } from '../runtime/async/retry-during-outage.js';
import { adaptSuggestions } from './advice.js';
import { closeWhenReconnected, type Feed, type FeedContext } from './feeds/feed.js';
import type { UiContext } from './context.js';
import { FEEDS, type Problem, type Update } from './protocol.js';
import { ignoreError } from '../runtime/ignore-error.js';

export type ServerContext = Omit<FeedContext, 'openLookup' | 'signal' | 'onSlowRead'>;

export function problemOf(thrown: unknown, { renderSuggestions }: UiContext): Problem {
  const error = firstErrorOf(thrown);
  return {
    code: error instanceof ZkdError ? error.code : 'failure',
    message: messageOf(error),
    suggestions: error instanceof ZkdError ? renderSuggestions(adaptSuggestions(error.suggestions)) : [],
  };
}

const FEEDS_BY_NAME: ReadonlyMap<string, Feed<unknown>> = new Map(Object.entries(FEEDS));

/** Without regular lines, the browser could not distinguish a server that hangs from one that has no news. */
const HEARTBEAT_INTERVAL_MS = 5000;
const SLOW_READ: Problem = {
  code: 'slow',
  message: 'ZooKeeper or the container engine is slow to respond. zkd is still waiting.',
  suggestions: [],
};

const NOT_REPEATED = 'To spare the servers, zkd does not update this data. Reload the page to read it again';

/** Whether a feed may succeed later. Only another argument helps against an invalid path. */
const isTemporary = (error: unknown): boolean => !hasReason(firstErrorOf(error), 'invalid-path');

export class Tab {
  readonly #context: ServerContext;
  readonly #send: (line: string) => Promise<unknown>;
  readonly #runningFeeds = new Map<string, AbortController>();
  readonly #heartbeat: NodeJS.Timeout;
  #connecting: Promise<ConnectedSession> | undefined;

  constructor(context: ServerContext, send: (line: string) => Promise<unknown>) {
    this.#context = context;
    this.#send = send;
    this.#heartbeat = setInterval(() => void send(JSON.stringify({ key: 'heartbeat' })), HEARTBEAT_INTERVAL_MS).unref();
  }

  subscribe(keys: readonly string[]): void {
    for (const [key, controller] of this.#runningFeeds) {
      if (keys.includes(key)) continue;
      controller.abort();
      this.#runningFeeds.delete(key);
    }
    for (const key of keys) {
      const [name = ''] = key.split(' ', 1);
      const feed = FEEDS_BY_NAME.get(name);
      if (!feed || this.#runningFeeds.has(key)) continue;
      const controller = new AbortController();
      this.#runningFeeds.set(key, controller);
      void this.#runFeed(key, feed, key.slice(name.length + 1), controller.signal);
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#heartbeat);
    this.subscribe([]);
    const connected = await this.#connecting?.catch(ignoreError('A session that never opened needs no closing'));
    await connected?.session.close();
  }

  async #runFeed(key: string, feed: Feed<unknown>, argument: string, signal: AbortSignal): Promise<void> {
    const context = this.#context;
    const warnings = new Set<string>();
    const inspectorOptions = { ...context.inspectorOptions, warn: (text: string) => void warnings.add(text) };
    const load = { isBlocking: false };
    const onBlockingRequest = (): void => {
      load.isBlocking = true;
    };
    const lookupOptions = { ...inspectorOptions, signal, onPartial() {}, onBlockingRequest };
    const openLookup = async () => ({ ...(await this.#connect(signal)), ...lookupOptions });
    let command = '';
    let lastLine = '';
    const send = async (update: Omit<Update, 'key'>): Promise<void> => {
      const line = JSON.stringify({ key, command, ...update });
      if (line === lastLine || signal.aborted) return;
      lastLine = line;
      await this.#send(line);
    };
    const onOutage = (error: unknown): void => void send({ problem: problemOf(error, context) });
    const onSlowRead = (): void => void send({ problem: SLOW_READ });
    const follow = async (recovered: () => void): Promise<void> => {
      command = context.renderSuggestions([feed.command(argument, context)])[0] ?? '';
      for await (const data of feed.follow(argument, {
        ...context,
        inspectorOptions,
        openLookup,
        signal,
        onSlowRead,
      })) {
        recovered();
        if (feed.isProgress?.(data)) {
          await send({ data, warnings: [...warnings], problem: null });
          continue;
        }
        if (load.isBlocking) warnings.add(NOT_REPEATED);
        await send({ data, warnings: [...warnings], problem: null });
        if (load.isBlocking) return;
        warnings.clear();
      }
    };
    const policy = { signal, isOutage: isTemporary, onOutage, retryDelayMs: feed.retryDelayMs };
    await retryUntilAborted(policy, follow).catch((error: unknown) =>
      send({ problem: { ...problemOf(error, context), isFinal: true } }),
    );
  }

  async #connect(signal: AbortSignal): Promise<ConnectedSession> {
    const earlier = this.#connecting;
    const existing = await earlier?.catch(ignoreError('A new session is opened instead'));
    signal.throwIfAborted();
    if (existing?.session.state === 'connected') return existing;
    // A disconnected session is replaced, because it holds no state and the ensemble's addresses may have changed.
    if (existing) void closeWhenReconnected(existing.session);
    if (!this.#connecting || this.#connecting === earlier) this.#connecting = this.#context.connect();
    return this.#connecting;
  }
}
