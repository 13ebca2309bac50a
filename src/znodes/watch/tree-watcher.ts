/**
 * Follows a tree with a single persistent watch (ZooKeeper 3.6 and later). The server reports the path of each changed
 * node, and this class then reads that node. The server does not report changes while the connection is lost, so the
 * whole tree is read again after a reconnect. It also does not report changes of nodes without read permission.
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
  readonly #watchSession: WatchSession;
  readonly #reported: ReportedNodes;
  readonly #refreshes = new Map<string, Refresh>();
  /** Parents of nodes without read permission. */
  readonly #parents = new Set<string>();
  /** Nodes that the first pass has listed, but not read yet. They may be deleted while the connection is lost. */
  readonly #unread = new Set<string>();
  #lastPass = 0;

  constructor(request: WatchRequest, watchSession: WatchSession, reported: ReportedNodes) {
    this.#request = request;
    this.#watchSession = watchSession;
    this.#reported = reported;
  }

  /**
   * Reads the tree now and after each reconnect. `onArmed` is called once the root is read. If the connection is lost
   * before the first pass has listed a node, a deletion of that node during the outage is missed.
   */
  async run({ connection, zxid }: TreeWatch, isStart: boolean, onArmed: () => void): Promise<void> {
    if (isStart) this.#reported.startAt(zxid);
    void this.#watchSession.runInBackground(async () => {
      // The server of a new session may be behind the previous one.
      if (!isStart) await this.#watchSession.session.sync(this.#request.path);
      await this.#readAll(onArmed);
    });
    await this.#watchSession.runInBackground(async () => {
      for (;;) {
        const isConnected = (await connection.next()) === 'connected';
        this.#watchSession.setConnected(isConnected);
        if (isConnected) void this.#watchSession.runInBackground(() => this.#readAll());
      }
    });
  }

  /** Handles a change notification. It must be called before the response to any request that shows the change. */
  handleChange({ type, path }: NodeChange): void {
    const { shouldWatch = () => true } = this.#request;
    if (this.#watchSession.isStopped || this.#reported.isHidden(path)) return;
    if (path !== this.#request.path && !shouldWatch(path)) return;
    const refresh = this.#refreshes.get(path);
    // The node existed at the start, and has not been read yet.
    if (type !== 'created' && !refresh?.isNew && !this.#reported.has(path)) this.#reported.assumeExisting(path);
    if (refresh) refresh.isStale = true;
    else
      void this.#watchSession.runInBackground(() => this.#refresh(path, { isNew: type === 'created', isStale: true }));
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
    this.#reported.startPass();
    await this.#readTree(this.#request.path, onRoot);
    if (pass === this.#lastPass) this.#reported.endPass();
  }

  async #readTree(path: string, onRead?: () => void): Promise<void> {
    const stat = await this.#read(path);
    onRead?.();
    if (!stat || stat.numChildren === 0) return;
    const listed = await this.#watchSession.send(path, (session) => session.children(path));
    if (listed === 'gone' || listed === 'denied') return;
    const { shouldWatch = () => true } = this.#request;
    const children = listed.children.map((name) => joinPath(path, name)).filter(shouldWatch);
    if (this.#lastPass === 1) for (const child of children) if (!this.#refreshes.has(child)) this.#unread.add(child);
    await Promise.all(children.map((child) => this.#readTree(child)));
  }

  /** Reads a node. Returns undefined if it is gone or cannot be read. */
  async #read(path: string): Promise<Stat | undefined> {
    const found = await this.#watchSession.send(path, (session) => session.get(path));
    const wasUnread = this.#unread.delete(path);
    if (wasUnread && found === 'gone') this.#reported.assumeExisting(path);
    if (found === 'denied') {
      void this.#watchSession.runInBackground(() => this.#followDeniedChildren(parentPath(path) ?? '/'));
      return undefined;
    }
    const node = found === 'gone' ? null : found;
    this.#reported.update(path, node, true);
    return node?.stat;
  }

  /** Checks the unreadable children of a parent again whenever the parent gains or loses a child. */
  async #followDeniedChildren(parent: string): Promise<void> {
    if (this.#parents.has(parent)) return;
    this.#parents.add(parent);
    for (let isFirst = true; this.#reported.deniedChildrenOf(parent).length > 0; isFirst = false) {
      const listed = await this.#watchSession.send(parent, (session) => session.watchChildren(parent));
      if (listed === 'gone' || listed === 'denied') break;
      for (const path of this.#reported.deniedChildrenOf(parent)) {
        if (!listed.children.includes(nodeName(path))) this.#reported.markDeleted(path);
        else if (!isFirst) await this.#readTree(path);
      }
      await this.#watchSession.waitUntilFired(listed.watch);
    }
    this.#parents.delete(parent);
  }
}
