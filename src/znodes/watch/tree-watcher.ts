/**
 * Follows a tree with a single watch on the server (ZooKeeper 3.6 and later). The watch is permanent and names each
 * node that has changed, which is read then. Changes during a lost connection are not signalled, so the tree is read
 * again when the connection is back. Nodes without read permission are not signalled, either.
 */
import { joinPath, nodeName, parentPath, type NodeChange, type Stat, type TreeWatch } from '../../zookeeper/index.js';
import type { ReportedNodes } from './reported-nodes.js';
import type { WatchRequest } from './watch-request.js';
import type { WatchSession } from './watch-session.js';

/** A node that is being read because it has changed. */
interface Refresh {
  readonly isNew: boolean;
  /** Whether it has changed again and must be read again. */
  isStale: boolean;
}

export class TreeWatcher {
  readonly #request: WatchRequest;
  readonly #own: WatchSession;
  readonly #reported: ReportedNodes;
  readonly #refreshes = new Map<string, Refresh>();
  /** Parents of nodes without read permission. */
  readonly #parents = new Set<string>();
  #lastPass = 0;

  constructor(request: WatchRequest, own: WatchSession, reported: ReportedNodes) {
    this.#request = request;
    this.#own = own;
    this.#reported = reported;
  }

  /** Reads the tree, and again after each lost connection. `onArmed` is called when no later change can be missed. */
  async run({ connection, zxid }: TreeWatch, isStart: boolean, onArmed: () => void): Promise<void> {
    if (isStart) this.#reported.beginAt(zxid);
    void this.#own.attempt(async () => {
      // The server of a new session may be behind the previous one.
      if (!isStart) await this.#own.session.sync(this.#request.path);
      await this.#readAll(onArmed);
    });
    await this.#own.attempt(async () => {
      for (;;) {
        const isConnected = (await connection.next()) === 'connected';
        this.#own.connection(isConnected);
        if (isConnected) void this.#own.attempt(() => this.#readAll());
      }
    });
  }

  /** Handles a change notification. It must be called before the response to any request that shows the change. */
  changed({ type, path }: NodeChange): void {
    const { shouldWatch = () => true } = this.#request;
    if (this.#own.isOver || this.#reported.isHidden(path)) return;
    if (path !== this.#request.path && !shouldWatch(path)) return;
    const refresh = this.#refreshes.get(path);
    // The node existed at the start, and has not been read yet.
    if (type !== 'created' && !refresh?.isNew && !this.#reported.has(path)) this.#reported.assume(path);
    if (refresh) refresh.isStale = true;
    else void this.#own.attempt(() => this.#refresh(path, { isNew: type === 'created', isStale: true }));
  }

  async #refresh(path: string, refresh: Refresh): Promise<void> {
    this.#refreshes.set(path, refresh);
    while (refresh.isStale) {
      refresh.isStale = false;
      await this.#read(path);
    }
    this.#refreshes.delete(path);
  }

  async #readAll(onRoot?: () => void): Promise<void> {
    this.#lastPass += 1;
    const pass = this.#lastPass;
    this.#reported.beginPass();
    await this.#readTree(this.#request.path, onRoot);
    if (pass === this.#lastPass) this.#reported.endPass();
  }

  async #readTree(path: string, onRead?: () => void): Promise<void> {
    const stat = await this.#read(path);
    onRead?.();
    if (!stat || stat.numChildren === 0) return;
    const listed = await this.#own.ask(path, (session) => session.children(path));
    if (listed === 'gone' || listed === 'denied') return;
    const { shouldWatch = () => true } = this.#request;
    const children = listed.children.map((name) => joinPath(path, name)).filter(shouldWatch);
    await Promise.all(children.map((child) => this.#readTree(child)));
  }

  /** Reads a node. Returns undefined if it is gone or cannot be read. */
  async #read(path: string): Promise<Stat | undefined> {
    const found = await this.#own.ask(path, (session) => session.get(path));
    if (found === 'denied') {
      void this.#own.attempt(() => this.#followNames(parentPath(path) ?? '/'));
      return undefined;
    }
    const node = found === 'gone' ? null : found;
    this.#reported.see(path, node, true);
    return node?.stat;
  }

  /** Checks the unreadable children of a parent again whenever the parent gains or loses a child. */
  async #followNames(parent: string): Promise<void> {
    if (this.#parents.has(parent)) return;
    this.#parents.add(parent);
    for (let isFirst = true; this.#reported.deniedBelow(parent).length > 0; isFirst = false) {
      const listed = await this.#own.ask(parent, (session) => session.watchChildren(parent));
      if (listed === 'gone' || listed === 'denied') break;
      for (const path of this.#reported.deniedBelow(parent)) {
        if (!listed.children.includes(nodeName(path))) this.#reported.gone(path);
        else if (!isFirst) await this.#readTree(path);
      }
      await this.#own.fired(listed.watch);
    }
    this.#parents.delete(parent);
  }
}
