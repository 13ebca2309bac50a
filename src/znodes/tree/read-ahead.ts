/**
 * Reads ahead of a walk, as far as its {@link Pace} allows. Memory holds only what was read ahead, never the whole
 * tree.
 */
import { Notifier } from '../../runtime/async/notifier.js';
import { MIB } from '../../runtime/bytes.js';
import { joinPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { NodeReader, type NodeDraft, type ReadParts, type WalkedNode } from './node-reader.js';
import { Pace } from './pace.js';

export interface WalkOptions extends ReadParts {
  /** Maximum number of levels below the root; unlimited by default. */
  readonly depth?: number;
  /** Maximum number of children per node; unlimited by default. */
  readonly width?: number;
  /** Returns true for nodes to omit together with everything below them. */
  readonly skip?: (path: string) => boolean;
  /** Also yields the nodes that were listed, but no longer existed when they were read. */
  readonly withVanished?: boolean;
  readonly signal?: AbortSignal;
}

/** How many nodes are read ahead for each request that may be in flight. */
const NODES_PER_REQUEST = 8;
const MAX_BYTES_AHEAD = 16 * MIB;
const MAX_NAMES_AHEAD = 65_536;

/** How much more may be read ahead: nodes, bytes of their data, and names of their children. */
interface Space {
  nodes: number;
  bytes: number;
  names: number;
}

interface Links {
  previous: Item;
  next: Item;
}

/** A node that is being read or was read. */
interface Entry extends Links {
  readonly kind: 'entry';
  readonly node: NodeDraft;
  state: 'waiting' | 'needs-data' | 'needs-children' | 'ready';
}

/** Children of one node that have not been requested yet. */
interface Range extends Links {
  readonly kind: 'range';
  readonly parent: string;
  readonly depth: number;
  readonly names: readonly string[];
  nextIndex: number;
}

interface Sentinel extends Links {
  readonly kind: 'end';
}

type Item = Entry | Range | Sentinel;

/** Keeps a linked list, in tree order, of the nodes and ranges of names that have not been yielded. */
export class ReadAhead {
  readonly #reader: NodeReader;
  readonly #options: WalkOptions;
  readonly #pace = new Pace(() => this.#scheduleRequests());
  readonly #sentinel: Sentinel = createSentinel();
  readonly #notifier = new Notifier();
  readonly #onAbort = (): void => this.#notifier.notify();
  #failure: { readonly error: unknown } | undefined;
  #isStopped = false;
  #isScheduled = false;

  constructor(session: ZooKeeperSession, root: string, options: WalkOptions) {
    this.#reader = new NodeReader(session, options);
    this.#options = options;
    options.signal?.addEventListener('abort', this.#onAbort);
    this.#startNode(root, 0, this.#sentinel);
  }

  async next(): Promise<WalkedNode | undefined> {
    for (;;) {
      this.#options.signal?.throwIfAborted();
      if (this.#failure) throw this.#failure.error;
      const first = this.#sentinel.next;
      if (first.kind === 'end') return undefined;
      this.#scheduleRequests();
      if (first.kind === 'entry' && first.state === 'ready') {
        unlink(first);
        if (first.node.access !== 'gone' || this.#options.withVanished === true) return first.node;
      } else {
        await this.#notifier.next();
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
  }

  /** Starts requests once all replies that have arrived together are handled, because that passes over the list. */
  #scheduleRequests(): void {
    if (this.#isScheduled || !this.#pace.hasRoomForBatch()) return;
    this.#isScheduled = true;
    process.nextTick(() => {
      this.#isScheduled = false;
      if (!this.#isStopped && !this.#failure && this.#options.signal?.aborted !== true) this.#startRequests();
    });
  }

  /**
   * Starts requests in tree order. The limits of memory count only what precedes an item. Otherwise, what was read far
   * ahead would hold up the nodes that are needed next.
   */
  #startRequests(): void {
    const space: Space = {
      nodes: NODES_PER_REQUEST * this.#pace.limit,
      bytes: MAX_BYTES_AHEAD,
      names: MAX_NAMES_AHEAD,
    };
    for (let item = this.#sentinel.next; item.kind !== 'end'; item = item.next) {
      if (space.nodes <= 0 || space.bytes <= 0) return;
      const needsRequest = item.kind === 'range' || item.state === 'needs-data' || item.state === 'needs-children';
      if (needsRequest && !this.#pace.hasRoom()) return;
      if (item.kind === 'range') this.#startChildren(item, space);
      else this.#continueNode(item, space);
    }
  }

  #startChildren(range: Range, space: Space): void {
    while (range.nextIndex < range.names.length && space.nodes > 0 && this.#pace.hasRoom()) {
      this.#startNode(joinPath(range.parent, range.names[range.nextIndex] ?? ''), range.depth, range);
      range.nextIndex += 1;
      space.nodes -= 1;
    }
    if (range.nextIndex === range.names.length) unlink(range);
  }

  #startNode(path: string, depth: number, before: Item): void {
    const node: NodeDraft = { path, depth, stat: null, data: null, acl: null, isDenied: false, access: 'readable' };
    const entry: Entry = { kind: 'entry', node, state: 'waiting', previous: before, next: before };
    insertBefore(before, entry);
    const { withData = false, withAcl = false } = this.#options;
    if (!this.#pace.isLinkLong) this.#track(entry, withAcl ? 2 : 1, this.#reader.readAtOnce(node));
    else this.#track(entry, withAcl && !withData ? 2 : 1, this.#reader.readMetadata(node));
  }

  /** Requests the data or the children of a node, if it needs them and they fit. */
  #continueNode(entry: Entry, space: Space): void {
    const { node, state } = entry;
    space.nodes -= 1;
    if (this.#options.withData === true) space.bytes -= node.stat?.dataLength ?? 0;
    if (!this.#isDeepest(node)) space.names -= node.stat?.numChildren ?? 0;
    if (state === 'needs-data') this.#track(entry, 1, this.#reader.readData(node));
    else if (state === 'needs-children' && (space.names >= 0 || isFirst(entry)))
      this.#track(entry, 1, this.#listChildren(entry), 'ready');
  }

  #track(entry: Entry, requests: number, work: Promise<unknown>, nextState?: Entry['state']): void {
    const finish = this.#pace.start(requests);
    entry.state = 'waiting';
    work.then(
      () => {
        finish();
        entry.state = nextState ?? this.#stateAfterRead(entry.node);
        this.#scheduleRequests();
        if (isFirst(entry)) this.#notifier.notify();
      },
      (error: unknown) => {
        this.#failure ??= { error };
        this.#notifier.notify();
      },
    );
  }

  #stateAfterRead(node: NodeDraft): Entry['state'] {
    if (node.access !== 'readable') return 'ready';
    if (this.#options.withData === true && node.data === null) return 'needs-data';
    return node.stat?.numChildren === 0 || this.#isDeepest(node) ? 'ready' : 'needs-children';
  }

  #isDeepest({ depth }: WalkedNode): boolean {
    return depth >= (this.#options.depth ?? Infinity);
  }

  async #listChildren(entry: Entry): Promise<void> {
    const { path, depth } = entry.node;
    const { skip, width } = this.#options;
    const children = await this.#reader.listChildren(entry.node);
    const included = skip ? children.filter((name) => !skip(joinPath(path, name))) : children;
    const names = width === undefined ? included : included.slice(0, width);
    if (names.length === 0) return;
    const { next } = entry;
    insertBefore(next, { kind: 'range', parent: path, depth: depth + 1, names, nextIndex: 0, previous: entry, next });
  }
}

function createSentinel(): Sentinel {
  const end = { kind: 'end' } as Sentinel;
  end.previous = end;
  end.next = end;
  return end;
}

const isFirst = ({ previous }: Item): boolean => previous.kind === 'end';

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
