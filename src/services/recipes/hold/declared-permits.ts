/**
 * Reads the limits of the other users of a semaphore. ZooKeeper does not store the number of permits: each client
 * applies its own. That number is visible only if a client writes it into its znodes, as zkd does.
 */
import { readPermits } from '../../../servers/sessions/index.js';
import { unlessMissing } from '../../../zookeeper/index.js';
import type { QueueClient } from './queue-client.js';

export class DeclaredPermits {
  readonly #queue: QueueClient;
  readonly #byNode = new Map<string, number>();

  constructor(queue: QueueClient) {
    this.#queue = queue;
  }

  /** Returns the lowest number that these znodes declare, or Infinity. Each znode is read only once. */
  async lowestOf(nodes: readonly string[]): Promise<number> {
    const unread = nodes.filter((node) => !this.#byNode.has(node));
    await this.#queue.retry(() => Promise.all(unread.map((node) => this.#read(node))));
    return nodes.reduce((lowest, node) => Math.min(lowest, this.#byNode.get(node) ?? Infinity), Infinity);
  }

  async #read(node: string): Promise<void> {
    const found = await unlessMissing(this.#queue.session.get(node), 'no-auth');
    const permits = found ? readPermits(found.data) : null;
    this.#byNode.set(node, permits !== null && permits > 0 ? permits : Infinity);
  }
}
