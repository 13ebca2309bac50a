/** Summarizes a deletion as the trees that it has removed. Pure. */
import { isDeleteRequest } from '../../../applications/index.js';
import { absolutePath, isWithin, relativePath } from '../../../znodes/index.js';
import type { TransactionStamp } from '../../data/index.js';

export interface DeletedTree {
  /** The path relative to the root of the restore. */
  readonly path: string;
  /** How long the tree's root had existed when it was deleted. */
  readonly ageMs: number;
  count: number;
  /** The first delete in the tree. */
  firstZxid: bigint;
}

const MAX_TREES = 100;
/** An application handles a request within this time. */
const MAX_REQUEST_AGE_MS = 300_000;
/** A tree is much older than a request if its age is this multiple of the request's, and at least `MIN_OLD_AGE_MS`. */
const AGE_FACTOR = 10;
const MIN_OLD_AGE_MS = 5000;

export class DeletionSummary {
  /** The first `MAX_TREES` trees. */
  readonly trees: DeletedTree[] = [];
  treeCount = 0;
  nodeCount = 0;
  #current: DeletedTree | undefined;

  constructor(private readonly root: string) {}

  /** Adds a deleted znode. Znodes must be added in tree order. */
  add(fullPath: string, createdMs: number, { zxid, timeMs }: TransactionStamp): void {
    const path = relativePath(this.root, fullPath);
    if (!this.#current || !isWithin(this.#current.path, path)) {
      this.#current = { path, ageMs: Math.max(timeMs - createdMs, 0), count: 0, firstZxid: zxid };
      this.treeCount += 1;
      if (this.trees.length < MAX_TREES) this.trees.push(this.#current);
    }
    this.nodeCount += 1;
    this.#current.count += 1;
    if (zxid < this.#current.firstZxid) this.#current.firstZxid = zxid;
  }

  /**
   * Returns the trees that may have told the application to delete the others. Unless the application's
   * description names them, they were created just before the deletion, and all others are much older.
   */
  findRequests(): DeletedTree[] {
    if (this.treeCount > this.trees.length) return [];
    const known = this.trees.filter(({ path }) => isDeleteRequest(absolutePath(this.root, path)));
    if (known.length > 0 && known.length < this.trees.length) return known;
    const byAge = this.trees.toSorted((a, b) => a.ageMs - b.ageMs);
    const last = byAge.findLastIndex(({ ageMs }, index) => {
      const nextAgeMs = byAge[index + 1]?.ageMs ?? 0;
      return ageMs <= MAX_REQUEST_AGE_MS && nextAgeMs >= Math.max(AGE_FACTOR * ageMs, MIN_OLD_AGE_MS);
    });
    return byAge.slice(0, last + 1);
  }
}
