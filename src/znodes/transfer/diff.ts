/** Finds the differences between two trees. */
import { accessDeniedError, Failures } from '../tree/failures.js';
import { pairByPath } from './pair-by-path.js';
import { isDenied } from './read-tree.js';
import type { TreeRecord } from './record-format.js';
import { differingFields, type Field } from './same-node.js';
import { isWithin } from '../tree/tree-path.js';

export interface Difference {
  /** The path, relative to the roots of both trees. */
  readonly path: string;
  /** A `missing` node is only in the first tree, and an `extra` node only in the second. */
  readonly kind: 'missing' | 'extra' | 'changed';
  /** The fields that differ, if both trees have the node. */
  readonly fields: readonly Field[];
}

/**
 * Compares data, ACLs, kinds and times to live, but not versions. Streams the differences in tree order while it reads
 * both trees. A node that cannot be read completely is compared as far as possible, and is listed at the end in a
 * `partial` error. The nodes below an unreadable node are not compared.
 */
export async function* diffTrees(
  first: AsyncGenerator<TreeRecord, void, undefined>,
  second: AsyncGenerator<TreeRecord, void, undefined>,
): AsyncGenerator<Difference, void, undefined> {
  const comparison = new TreeComparison();
  for await (const { path, left, right } of pairByPath(first, second)) {
    const difference = comparison.compare(path, left, right);
    if (difference) yield difference;
  }
  comparison.finish();
}

/** Compares two trees one path at a time, like {@link diffTrees}. It is for callers that also need the records. */
export class TreeComparison {
  readonly #failures = new Failures();
  #compared = 0;
  #different = 0;
  /** The last unreadable node of each tree. The nodes below it are unknown. */
  readonly #lastUnreadable: { left?: string; right?: string } = {};

  /** Returns how the two records of a path differ, if they do. Call it in tree order. */
  compare(path: string, left: TreeRecord | undefined, right: TreeRecord | undefined): Difference | undefined {
    if (!left && !right) return undefined;
    if (left?.data === null) this.#lastUnreadable.left = path;
    if (right?.data === null) this.#lastUnreadable.right = path;
    if ((!left && this.#isUnknown('left', path)) || (!right && this.#isUnknown('right', path))) return undefined;
    this.#compared += 1;
    if ((left && isDenied(left)) || (right && isDenied(right)))
      this.#failures.add(path, accessDeniedError('reading data and ACL', path));
    const fields = left && right ? differingFields(left, right) : [];
    if (left && right && fields.length === 0) return undefined;
    this.#different += 1;
    if (left && right) return { path, kind: 'changed', fields };
    return { path, kind: left ? 'missing' : 'extra', fields };
  }

  /** Throws if nodes could not be read. */
  finish(): void {
    const compared = this.#compared;
    this.#failures.throwIfAny('compared completely', compared, { compared, different: this.#different });
  }

  #isUnknown(side: 'left' | 'right', path: string): boolean {
    const unreadable = this.#lastUnreadable[side];
    return unreadable !== undefined && isWithin(unreadable, path);
  }
}
