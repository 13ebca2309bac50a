/**
 * Walks a tree of znodes in a fixed order: parents before children, children sorted. Up to 64 requests run ahead of the
 * reader. Memory holds only what was read ahead (512 nodes, 32 MiB of data, 65 536 names), never the whole tree.
 */
import { hasReason, ZkdError } from '../../errors.js';
import { joinPath, type AclEntry, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { Notifier } from '../../runtime/async/notifier.js';
import { limitHeapGrowth } from '../../runtime/process/heap-growth.js';
import { MIB } from '../../runtime/bytes.js';

export interface WalkOptions {
  /** Maximum number of levels below the root; unlimited by default. */
  readonly depth?: number;
  /** Maximum number of children per node; unlimited by default. */
  readonly width?: number;
  readonly withData?: boolean;
  readonly withAcl?: boolean;
  /** Returns true for nodes to omit together with everything below them. */
  readonly skip?: (path: string) => boolean;
  readonly signal?: AbortSignal;
  /** Maximum number of concurrent requests; 64 by default. */
  readonly concurrency?: number;
}

export interface WalkedNode {
  readonly path: string;
  /** 0 for the root of the walk. */
  readonly depth: number;
  /** The stat, or null if access is denied: servers from 3.9 on require read permission for it. */
  readonly stat: Stat | null;
  /** The data, or null if it was not requested or may not be read. */
  readonly data: Buffer | null;
  /** The ACL, or null if it was not requested or may not be read. */
  readonly acl: readonly AclEntry[] | null;
  /** Whether reading the data, the ACL or the names of the children was denied. */
  readonly isDenied: boolean;
}

/** The number of concurrent requests for bulk work. A higher number was not faster with ZooKeeper 3.8 and 3.9. */
export const CONCURRENCY = 64;
const MAX_NODES_AHEAD = 512;
const MAX_BYTES_AHEAD = 32 * MIB;
const SMALL_NODE_BYTES = 4096;
const MAX_NAMES_AHEAD = 65_536;

/**
 * Yields every node of a tree, the root first. Omits nodes that disappear meanwhile. A node that may not be read has
 * `isDenied` set, and its subtree is skipped. Rejects if the root does not exist or may not be read, if the signal
 * aborts, or if a request fails for another reason. Requests in flight are not cancelled when the reader stops.
 */
export async function* walk(
  session: ZooKeeperSession,
  root: string,
  options: WalkOptions = {},
): AsyncGenerator<WalkedNode, void, undefined> {
  const reader = new ReadAhead(session, root, options);
  try {
    for (let node = await reader.next(); node; node = await reader.next()) yield node;
  } finally {
    reader.stop();
  }
}

interface Links {
  previous: Item;
  next: Item;
}

/** A node that is being read or was read. */
interface Entry extends Links {
  readonly kind: 'entry';
  readonly path: string;
  readonly depth: number;
  state: 'reading' | 'to-list' | 'listing' | 'ready' | 'gone';
  node: WalkedNode | undefined;
  /** Its children, once they are listed. */
  range: Range | undefined;
}

/** Children of one node that have not been requested yet. */
interface Range extends Links {
  readonly kind: 'range';
  readonly parent: string;
  readonly depth: number;
  readonly names: readonly string[];
  nextIndex: number;
  /** Whether the parent has not been yielded yet. */
  isAhead: boolean;
}

interface Sentinel extends Links {
  readonly kind: 'end';
}

type Item = Entry | Range | Sentinel;

/** Reads ahead of a walk. It keeps a linked list, in tree order, of the nodes and ranges of names not yet yielded. */
class ReadAhead {
  readonly #session: ZooKeeperSession;
  readonly #root: string;
  readonly #options: WalkOptions;
  readonly #sentinel: Sentinel = createSentinel();
  readonly #onAbort = (): void => this.#notifier.notify();
  #inFlight = 0;
  #nodesAhead = 0;
  #bytesAhead = 0;
  #namesAhead = 0;
  /** A moving average of the nodes' sizes. It starts high, so that it takes a few hundred small nodes to lower it. */
  #averageBytes = MIB;
  #failure: { readonly error: unknown } | undefined;
  #isStopped = false;
  readonly #notifier = new Notifier();

  constructor(session: ZooKeeperSession, root: string, options: WalkOptions) {
    this.#session = session;
    this.#root = root;
    this.#options = options;
    options.signal?.addEventListener('abort', this.#onAbort);
    this.#startRead(root, 0, this.#sentinel);
  }

  async next(): Promise<WalkedNode | undefined> {
    for (;;) {
      this.#options.signal?.throwIfAborted();
      if (this.#failure) throw this.#failure.error;
      this.#startRequests();
      const first = this.#sentinel.next;
      if (first.kind === 'end') return undefined;
      if (first.kind === 'entry' && (first.state === 'ready' || first.state === 'gone')) {
        const node = this.#take(first);
        if (node) return node;
      } else {
        await this.#notifier.next();
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
  }

  #take(entry: Entry): WalkedNode | undefined {
    unlink(entry);
    this.#nodesAhead -= 1;
    this.#bytesAhead -= entry.node?.data?.length ?? 0;
    if (entry.range) {
      entry.range.isAhead = false;
      this.#namesAhead -= entry.range.names.length - entry.range.nextIndex;
    }
    return entry.state === 'ready' ? entry.node : undefined;
  }

  /**
   * Starts requests in tree order, within the read-ahead limits. The first item is exempt from them, or the walk could
   * get stuck. New requests start only when at most half of the allowed number are in flight, because batches cost
   * less.
   */
  #startRequests(): void {
    const limit = this.#options.concurrency ?? CONCURRENCY;
    if (this.#inFlight > limit / 2) return;
    for (let item = this.#sentinel.next; item.kind !== 'end' && this.#inFlight < limit; item = item.next) {
      const isFirst = item.previous.kind === 'end';
      if (item.kind === 'entry') {
        if (item.state !== 'to-list') continue;
        const hasSpace = this.#namesAhead + (item.node?.stat?.numChildren ?? 0) <= MAX_NAMES_AHEAD;
        if (isFirst || hasSpace) this.#track(1, this.#list(item));
        continue;
      }
      const maxNodes = isFirst ? MAX_NODES_AHEAD + limit : MAX_NODES_AHEAD;
      while (item.nextIndex < item.names.length && this.#inFlight < limit && this.#nodesAhead < maxNodes) {
        if (this.#bytesAhead > MAX_BYTES_AHEAD && this.#sentinel.next !== item) return;
        const name = item.names[item.nextIndex] ?? '';
        item.nextIndex += 1;
        if (item.isAhead) this.#namesAhead -= 1;
        this.#startRead(joinPath(item.parent, name), item.depth, item);
      }
      if (item.nextIndex === item.names.length) unlink(item);
    }
  }

  #startRead(path: string, depth: number, before: Item): void {
    const entry: Entry = {
      kind: 'entry',
      path,
      depth,
      state: 'reading',
      node: undefined,
      range: undefined,
      previous: before,
      next: before,
    };
    insertBefore(before, entry);
    this.#nodesAhead += 1;
    this.#track(this.#options.withAcl === true ? 2 : 1, this.#read(entry));
  }

  #track(requests: number, work: Promise<void>): void {
    this.#inFlight += requests;
    work
      .catch((error: unknown) => {
        this.#failure ??= { error };
      })
      .finally(() => {
        this.#inFlight -= requests;
        if (!this.#isStopped && !this.#failure && this.#options.signal?.aborted !== true) this.#startRequests();
        this.#notifier.notify();
      });
  }

  async #read(entry: Entry): Promise<void> {
    const { path, depth } = entry;
    const { withData = false, withAcl = false } = this.#options;
    const [content, acl] = await Promise.all([
      this.#unlessGone<{ readonly data: Buffer | null; readonly stat: Stat }>(path, () =>
        withData ? this.#session.get(path) : this.#statByRead(path),
      ),
      // Start the ACL request one microtask later, because the client combines consecutive reads into one request.
      withAcl
        ? this.#unlessGone(path, () => Promise.resolve().then(() => this.#session.getAcl(path)))
        : 'not requested',
    ]);
    const found = content === 'denied' && withData ? await this.#unlessGone(path, () => this.#statOnly(path)) : content;
    if (found === 'gone' || acl === 'gone') {
      entry.state = 'gone';
      return;
    }
    const isDenied = content === 'denied' || acl === 'denied';
    const { stat, data } = found === 'denied' ? { stat: null, data: null } : found;
    entry.node = { path, depth, stat, data, acl: typeof acl === 'string' ? null : acl.acl, isDenied };
    this.#bytesAhead += data?.length ?? 0;
    const isDeepest = depth >= (this.#options.depth ?? Number.POSITIVE_INFINITY);
    entry.state = stat?.numChildren === 0 || isDeepest || content === 'denied' ? 'ready' : 'to-list';
  }

  /** Returns a node's stat. While nodes are small, it uses `get` instead of `exists`, because only `get` is batched. */
  async #statByRead(path: string): Promise<{ readonly data: null; readonly stat: Stat }> {
    const statIfDenied = (error: unknown) => {
      if (!hasReason(error, 'no-auth')) throw error;
      return this.#statOnly(path);
    };
    const request =
      this.#averageBytes < SMALL_NODE_BYTES ? this.#session.get(path).catch(statIfDenied) : this.#statOnly(path);
    const { stat } = await request;
    this.#averageBytes += (stat.dataLength - this.#averageBytes) / 64;
    return { data: null, stat };
  }

  /** Returns the stat without reading the data. Before ZooKeeper 3.9, this needs no read permission. */
  async #statOnly(path: string): Promise<{ readonly data: null; readonly stat: Stat }> {
    const stat = await this.#session.exists(path);
    if (stat) return { data: null, stat };
    throw new ZkdError('not-found', `Znode "${path}" does not exist`, { details: { reason: 'no-node', path } });
  }

  async #list(entry: Entry): Promise<void> {
    entry.state = 'listing';
    const { path, depth } = entry;
    // The names arrive in one response, and stay in memory until the last child has been read.
    if ((entry.node?.stat?.numChildren ?? 0) > MAX_NAMES_AHEAD) await limitHeapGrowth();
    const listed = await this.#unlessGone(path, () => this.#session.children(path));
    if (listed === 'gone') {
      entry.state = 'gone';
      return;
    }
    if (listed === 'denied') {
      if (entry.node) entry.node = { ...entry.node, isDenied: true };
    } else {
      const { skip, width } = this.#options;
      const includedNames = skip ? listed.children.filter((name) => !skip(joinPath(path, name))) : listed.children;
      const names = width === undefined ? includedNames : includedNames.slice(0, width);
      const range: Range = {
        kind: 'range',
        parent: path,
        depth: depth + 1,
        names,
        nextIndex: 0,
        isAhead: true,
        previous: entry,
        next: entry.next,
      };
      insertBefore(entry.next, range);
      entry.range = range;
      this.#namesAhead += names.length;
    }
    entry.state = 'ready';
  }

  /**
   * Sends the request. Returns `gone` for a missing node and `denied` for an unreadable one, but rejects for the root.
   */
  async #unlessGone<T>(path: string, request: () => Promise<T>): Promise<T | 'gone' | 'denied'> {
    try {
      return await request();
    } catch (error) {
      if (path === this.#root) throw error;
      if (hasReason(error, 'no-node')) return 'gone';
      if (hasReason(error, 'no-auth')) return 'denied';
      throw error;
    }
  }
}

function createSentinel(): Sentinel {
  const end = { kind: 'end' } as Sentinel;
  end.previous = end;
  end.next = end;
  return end;
}

function insertBefore(next: Item, item: Entry | Range): void {
  item.previous = next.previous;
  item.next = next;
  next.previous.next = item;
  next.previous = item;
}

function unlink({ previous, next }: Item): void {
  previous.next = next;
  next.previous = previous;
}
