/** Reduces the deletes in a tree to the roots of what was deleted, so that a recursive delete is listed once. Pure. */
import { parentPath } from '../../../zookeeper/index.js';
import { MAX_PAUSE_MS } from '../deletions.js';
import type { TransactionHeader } from '../../../zookeeper/files/index.js';

/** The children of one parent that one session has deleted without a long pause. */
interface Siblings<Entry> {
  readonly entries: Entry[];
  /** The number of deleted znodes, including their descendants. */
  count: number;
  lastTimeMs: number;
}

const MAX_OPEN_PARENTS = 1000;

/** Keeps the entries of the latest `limit` deleted trees. */
export class DeletedTrees<Entry extends { readonly position: number }> {
  /** Whether older entries were dropped. */
  isTruncated = false;
  #entries: Entry[] = [];
  readonly #open = new Map<string, Siblings<Entry>>();

  constructor(private readonly limit: number) {}

  /** Merges the deletes that have prepared this one into it, and returns the number of znodes in the deleted tree. */
  absorb(path: string, transaction: TransactionHeader): number {
    return 1 + (this.#take(`${transaction.session} ${path}`, transaction)?.count ?? 0);
  }

  /** Adds a deleted tree. It is dropped again if the deletion of its parent absorbs it. */
  add(path: string, transaction: TransactionHeader, count: number, entry: Entry): void {
    const key = `${transaction.session} ${parentPath(path)}`;
    const siblings = this.#take(key, transaction) ?? { entries: [], count: 0, lastTimeMs: 0 };
    siblings.entries.push(entry);
    // The additional entry shows later that the list was too long.
    if (siblings.entries.length > this.limit + 1) siblings.entries.shift();
    siblings.count += count;
    siblings.lastTimeMs = transaction.timeMs;
    this.#open.set(key, siblings);
    if (this.#open.size > MAX_OPEN_PARENTS) this.#closeAll();
  }

  finish(): Entry[] {
    this.#closeAll();
    return this.#entries;
  }

  /** Removes an open group, and returns it unless its session has paused for too long. */
  #take(key: string, { timeMs }: TransactionHeader): Siblings<Entry> | undefined {
    const siblings = this.#open.get(key);
    this.#open.delete(key);
    if (!siblings || timeMs - siblings.lastTimeMs <= MAX_PAUSE_MS) return siblings;
    this.#keep(siblings.entries);
    return undefined;
  }

  #closeAll(): void {
    this.#keep([...this.#open.values()].flatMap(({ entries }) => entries));
    this.#open.clear();
  }

  #keep(entries: readonly Entry[]): void {
    const all = [...this.#entries, ...entries].sort((a, b) => a.position - b.position);
    this.isTruncated ||= all.length > this.limit;
    this.#entries = all.slice(-this.limit);
  }
}
