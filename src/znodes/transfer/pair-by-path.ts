/** Merges two trees that are both in tree order. Pure, apart from reading its inputs. */
import { comparePaths } from '../tree/tree-path.js';

export type Pair<L, R> =
  | { readonly path: string; readonly left: L; readonly right: R }
  | { readonly path: string; readonly left: L; readonly right: undefined }
  | { readonly path: string; readonly left: undefined; readonly right: R };

type NextNode = IteratorResult<{ readonly path: string }, void>;

/** Yields each path of either tree once, in order. Closes both trees when the reader stops. */
export async function* pairByPath<L extends { readonly path: string }, R extends { readonly path: string }>(
  lefts: AsyncGenerator<L, void, undefined>,
  rights: AsyncGenerator<R, void, undefined>,
): AsyncGenerator<Pair<L, R>, void, undefined> {
  try {
    let [left, right] = await Promise.all([lefts.next(), rights.next()]);
    while (left.done !== true || right.done !== true) {
      const order = compareNext(left, right);
      if (order === 0 && left.done !== true && right.done !== true) {
        yield { path: left.value.path, left: left.value, right: right.value };
        [left, right] = await Promise.all([lefts.next(), rights.next()]);
      } else if (order < 0 && left.done !== true) {
        yield { path: left.value.path, left: left.value, right: undefined };
        left = await lefts.next();
      } else if (right.done !== true) {
        yield { path: right.value.path, left: undefined, right: right.value };
        right = await rights.next();
      }
    }
  } finally {
    await Promise.all([lefts.return(), rights.return()]);
  }
}

/** Compares the next paths of two trees. A tree that has no more nodes comes last. */
function compareNext(left: NextNode, right: NextNode): number {
  if (left.done === true) return 1;
  if (right.done === true) return -1;
  return comparePaths(left.value.path, right.value.path);
}
