/** Estimates the size of a tree from a snapshot and the changes after it, without keeping every path. Pure. */
import type { LoggedChange } from '../../zookeeper/files/index.js';
import type { DataSize } from '../../zookeeper/index.js';

/** From this size on, the value of each znode is tracked. Smaller values count with their average at creation. */
const LARGE_VALUE_BYTES = 4096;

export class TreeSize {
  #created = 0;
  #deleted = 0;
  /** The paths and the small values of all znodes that were created. */
  #smallBytes = 0;
  readonly #largeValues = new Map<string, number>();

  visit(change: LoggedChange): void {
    if (change.type === 'acl') return;
    const { type, path } = change;
    const bytes = change.type === 'deleted' ? 0 : change.data.length;
    const isLarge = bytes >= LARGE_VALUE_BYTES;
    if (isLarge) this.#largeValues.set(path, bytes);
    else if (type !== 'created') this.#largeValues.delete(path);
    if (type === 'deleted') this.#deleted += 1;
    if (type !== 'created') return;
    this.#created += 1;
    this.#smallBytes += path.length + (isLarge ? 0 : bytes);
  }

  measure(): Pick<DataSize, 'znodes' | 'bytes'> {
    const znodes = Math.max(this.#created - this.#deleted, 0);
    let bytes = (this.#smallBytes * znodes) / Math.max(this.#created, 1);
    for (const valueBytes of this.#largeValues.values()) bytes += valueBytes;
    return { znodes, bytes };
  }
}
