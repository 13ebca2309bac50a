/** Separates the queue entries that a session has consumed from the trees that it has deleted meanwhile. Pure. */
import { impliedCounterOf, isWithin, relativePath } from '../../../znodes/index.js';
import { parentPath } from '../../../zookeeper/index.js';
import type { TrackedNode } from './deleted-nodes.js';

export class QueueEntries {
  /** The first delete in each queue, by the queue's path relative to the root. */
  readonly queues = new Map<string, bigint>();
  count = 0;

  constructor(private readonly root: string) {}

  /**
   * Yields the znodes, except for sequential ones that were deleted without their parent. The children of the root
   * stay, because the user has named that queue. `nodes` must be in tree order.
   */
  async *omitFrom(nodes: AsyncIterable<TrackedNode>): AsyncGenerator<TrackedNode, void, undefined> {
    let tree: { readonly path: string; readonly queue: string | undefined } | undefined;
    for await (const node of nodes) {
      const { path, deleted } = node;
      if (tree && !isWithin(tree.path, path)) tree = undefined;
      if (deleted) tree ??= { path, queue: this.#findQueue(path) };
      if (tree?.queue === undefined) yield node;
      else if (deleted) this.#add(tree.queue, deleted.zxid);
    }
  }

  #findQueue(path: string): string | undefined {
    const parent = parentPath(relativePath(this.root, path)) ?? '/';
    return parent !== '/' && impliedCounterOf(path) > 0 ? parent : undefined;
  }

  #add(queue: string, zxid: bigint): void {
    this.count += 1;
    if (zxid <= (this.queues.get(queue) ?? zxid)) this.queues.set(queue, zxid);
  }
}
