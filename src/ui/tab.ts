/** The feeds of one tab of a browser. They share a session, which takes their watches with it when the tab closes. */
import type { Connected } from '../connection/index.js';
import { messageOf, ZkdError } from '../errors.js';
import { retryUntilAborted } from '../runtime/async/outlast.js';
import { closeWhenBack, type Feed, type FeedContext } from './feeds/feed.js';
import type { Ground } from './ground.js';
import { FEEDS, type Problem, type Update } from './protocol.js';

export type Shared = Omit<FeedContext, 'inquire' | 'signal'>;

export const problemOf = (error: unknown, { renderSuggestions }: Ground): Problem => ({
  code: error instanceof ZkdError ? error.code : 'failure',
  message: messageOf(error),
  suggestions: error instanceof ZkdError ? renderSuggestions(error.suggestions) : [],
});

const BY_NAME: ReadonlyMap<string, Feed<unknown>> = new Map(Object.entries(FEEDS));

export class Tab {
  readonly #shared: Shared;
  readonly #send: (line: string) => Promise<unknown>;
  readonly #running = new Map<string, AbortController>();
  #connecting: Promise<Connected> | undefined;

  constructor(shared: Shared, send: (line: string) => Promise<unknown>) {
    this.#shared = shared;
    this.#send = send;
  }

  subscribe(keys: readonly string[]): void {
    for (const [key, over] of this.#running) {
      if (keys.includes(key)) continue;
      over.abort();
      this.#running.delete(key);
    }
    for (const key of keys) {
      const [name = ''] = key.split(' ', 1);
      const feed = BY_NAME.get(name);
      if (!feed || this.#running.has(key)) continue;
      const over = new AbortController();
      this.#running.set(key, over);
      void this.#run(key, feed, key.slice(name.length + 1), over.signal);
    }
  }

  async close(): Promise<void> {
    this.subscribe([]);
    await (await this.#connecting?.catch(() => undefined))?.session.close();
  }

  async #run(key: string, feed: Feed<unknown>, about: string, signal: AbortSignal): Promise<void> {
    const shared = this.#shared;
    const warnings = new Set<string>();
    const insight = { ...shared.insight, warn: (text: string) => void warnings.add(text) };
    const inquire = async () => ({ ...(await this.#connect(signal)), ...insight, signal, onPartial() {} });
    const [command = ''] = shared.renderSuggestions([feed.command(about, shared)]);
    let last = '';
    const send = async (update: Omit<Update, 'key'>): Promise<void> => {
      const line = JSON.stringify({ key, command, ...update });
      if (line !== last && !signal.aborted) await this.#send((last = line));
    };
    const onOutage = (error: unknown): void => void send({ problem: problemOf(error, shared) });
    await retryUntilAborted({ signal, isOutage: () => true, onOutage }, async (recovered) => {
      for await (const data of feed.follow(about, { ...shared, insight, inquire, signal })) {
        recovered();
        await send({ data, warnings: [...warnings], problem: null });
        warnings.clear();
      }
    });
  }

  async #connect(signal: AbortSignal): Promise<Connected> {
    const earlier = this.#connecting;
    const known = await earlier?.catch(() => undefined);
    signal.throwIfAborted();
    if (known?.session.state === 'connected') return known;
    // It holds nothing, and the ensemble may be at other addresses by now.
    if (known) void closeWhenBack(known.session);
    if (!this.#connecting || this.#connecting === earlier) this.#connecting = this.#shared.connect();
    return this.#connecting;
  }
}
