/**
 * Follows nodes with watches that fire once: one for the data and one for the children of each node, set again with
 * each read. They are used for single nodes, and for trees if the server has no recursive watches.
 */
import { joinPath, type Watch } from '../../zookeeper/index.js';
import type { ReportedNodes } from './reported-nodes.js';
import type { WatchRequest } from './watch-request.js';
import type { WatchSession } from './watch-session.js';

export class OneTimeWatches {
  readonly #request: WatchRequest;
  readonly #own: WatchSession;
  readonly #reported: ReportedNodes;
  /** Paths whose children are being followed. */
  readonly #listed = new Set<string>();
  /** Nodes below the root that are being followed. */
  readonly #followed = new Set<string>();
  /** The number of initial reads that have not finished yet. */
  #pending = 0;
  #onArmed: () => void = () => undefined;

  constructor(request: WatchRequest, own: WatchSession, reported: ReportedNodes) {
    this.#request = request;
    this.#own = own;
    this.#reported = reported;
  }

  /**
   * Follows the root and everything below it. Nodes that exist at the start cause no events, unless requested.
   * `onArmed` is called when all watches are set.
   */
  async run(isStart: boolean, onArmed: () => void): Promise<void> {
    const { path, fromStart = false } = this.#request;
    this.#reported.beginPass();
    this.#onArmed = () => {
      this.#reported.endPass();
      onArmed();
    };
    this.#pending += 1;
    await this.#own.attempt(() => this.#followNode(path, !isStart || fromStart));
  }

  #finishRead(): void {
    this.#pending -= 1;
    if (this.#pending > 0) return;
    this.#onArmed();
    this.#onArmed = () => undefined;
  }

  /** Reads a node, and again each time its watch fires. */
  async #followNode(path: string, isNews: boolean): Promise<void> {
    for (let isFirst = true; !this.#own.isOver; isFirst = false) {
      const watch = await this.#look(path, isNews || !isFirst);
      if (isFirst) this.#finishRead();
      if (!watch) return;
      await this.#own.fired(watch);
    }
  }

  /**
   * Reads a node and sets a watch. Returns undefined if the node does not exist; below the root, the watch for the
   * parent's children notices when it is back. This is a separate method so that the data can be freed while the caller
   * waits.
   */
  async #look(path: string, isNews: boolean): Promise<Watch | undefined> {
    const isExpected = path !== this.#request.path;
    const found = await this.#own.ask(path, (session) => session.watchNode(path, { isExpected }));
    if (found === 'denied') return undefined;
    this.#reported.see(path, found === 'gone' ? null : found.node, isNews);
    if (found === 'gone') return undefined;
    if (found.node) this.#begin(path, isNews);
    return found.watch;
  }

  #begin(path: string, isNews: boolean): void {
    if (this.#listed.has(path)) return;
    this.#listed.add(path);
    this.#pending += 1;
    void this.#own.attempt(async () => {
      await this.#followChildren(path, isNews);
      this.#listed.delete(path);
    });
  }

  async #followChildren(path: string, isNews: boolean): Promise<void> {
    for (let isFirst = true; !this.#own.isOver; isFirst = false) {
      const watch = await this.#list(path, isNews || !isFirst);
      if (isFirst) this.#finishRead();
      if (!watch) return;
      await this.#own.fired(watch);
    }
  }

  async #list(path: string, isNews: boolean): Promise<Watch | undefined> {
    const listed = await this.#own.ask(path, (session) => session.watchChildren(path));
    if (listed === 'gone' || listed === 'denied') return undefined;
    const wasListed = this.#reported.seeChildren(path, listed.children, listed.stat.pzxid, isNews);
    const { recursive, shouldWatch = () => true } = this.#request;
    if (!recursive) return listed.watch;
    for (const name of listed.children) {
      const child = joinPath(path, name);
      if (shouldWatch(child)) void this.#follow(child, wasListed || isNews);
    }
    return listed.watch;
  }

  async #follow(path: string, isNews: boolean): Promise<void> {
    if (this.#followed.has(path)) return;
    this.#followed.add(path);
    this.#pending += 1;
    await this.#own.attempt(async () => {
      await this.#followNode(path, isNews);
      this.#followed.delete(path);
    });
  }
}
