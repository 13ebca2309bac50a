/**
 * Follows nodes with watches that fire only once. Each node has one watch for its data and one for its children, and
 * each read sets the watch again. This is used for single nodes, and for trees if the server has no recursive watches.
 */
import { joinPath, type Watch } from '../../zookeeper/index.js';
import type { ReportedNodes } from './reported-nodes.js';
import type { WatchRequest } from './watch-request.js';
import type { WatchSession } from './watch-session.js';

export class OneTimeWatches {
  readonly #request: WatchRequest;
  readonly #watchSession: WatchSession;
  readonly #reported: ReportedNodes;
  /** Paths whose children are being followed. */
  readonly #listed = new Set<string>();
  /** Nodes below the root that are being followed. */
  readonly #followed = new Set<string>();
  /** The number of initial reads that have not finished yet. */
  #pending = 0;
  #onArmed: () => void = () => undefined;

  constructor(request: WatchRequest, watchSession: WatchSession, reported: ReportedNodes) {
    this.#request = request;
    this.#watchSession = watchSession;
    this.#reported = reported;
  }

  /**
   * Follows the root and everything below it. Nodes that exist at the start cause events only with `fromStart`.
   * `onArmed` is called when all watches are set.
   */
  async run(isStart: boolean, onArmed: () => void): Promise<void> {
    const { path, fromStart = false } = this.#request;
    this.#reported.startPass();
    this.#onArmed = () => {
      this.#reported.endPass();
      onArmed();
    };
    this.#pending += 1;
    await this.#watchSession.runInBackground(() => this.#followNode(path, !isStart || fromStart));
  }

  #finishRead(): void {
    this.#pending -= 1;
    if (this.#pending > 0) return;
    this.#onArmed();
    this.#onArmed = () => undefined;
  }

  /** Reads a node, and reads it again each time its watch fires. */
  async #followNode(path: string, shouldReport: boolean): Promise<void> {
    for (let isFirst = true; !this.#watchSession.isStopped; isFirst = false) {
      const watch = await this.#readNode(path, shouldReport || !isFirst);
      if (isFirst) this.#finishRead();
      if (!watch) return;
      await this.#watchSession.waitUntilFired(watch);
    }
  }

  /**
   * Reads a node and sets a watch. Returns undefined if a node below the root does not exist; the watch on its parent's
   * children detects when it is created again. This is a separate method so that the node's data can be freed while the
   * caller waits for the watch.
   */
  async #readNode(path: string, shouldReport: boolean): Promise<Watch | undefined> {
    const isExpected = path !== this.#request.path;
    const found = await this.#watchSession.send(path, (session) => session.watchNode(path, { isExpected }));
    if (found === 'denied') return undefined;
    this.#reported.update(path, found === 'gone' ? null : found.node, shouldReport);
    if (found === 'gone') return undefined;
    if (found.node) this.#startFollowingChildren(path, shouldReport);
    return found.watch;
  }

  #startFollowingChildren(path: string, shouldReport: boolean): void {
    if (this.#listed.has(path)) return;
    this.#listed.add(path);
    this.#pending += 1;
    void this.#watchSession.runInBackground(async () => {
      await this.#followChildren(path, shouldReport);
      this.#listed.delete(path);
    });
  }

  async #followChildren(path: string, shouldReport: boolean): Promise<void> {
    for (let isFirst = true; !this.#watchSession.isStopped; isFirst = false) {
      const watch = await this.#list(path, shouldReport || !isFirst);
      if (isFirst) this.#finishRead();
      if (!watch) return;
      await this.#watchSession.waitUntilFired(watch);
    }
  }

  async #list(path: string, shouldReport: boolean): Promise<Watch | undefined> {
    const listed = await this.#watchSession.send(path, (session) => session.watchChildren(path));
    if (listed === 'gone' || listed === 'denied') return undefined;
    const wasListed = this.#reported.updateChildren(path, listed.children, listed.stat.pzxid, shouldReport);
    const { recursive, shouldWatch = () => true } = this.#request;
    if (!recursive) return listed.watch;
    for (const name of listed.children) {
      const child = joinPath(path, name);
      if (shouldWatch(child)) void this.#follow(child, wasListed || shouldReport);
    }
    return listed.watch;
  }

  async #follow(path: string, shouldReport: boolean): Promise<void> {
    if (this.#followed.has(path)) return;
    this.#followed.add(path);
    this.#pending += 1;
    await this.#watchSession.runInBackground(async () => {
      await this.#followNode(path, shouldReport);
      this.#followed.delete(path);
    });
  }
}
