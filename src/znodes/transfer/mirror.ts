/** Finds the znodes that exist in a mirror's target but not in its source. */
import { hasReason } from '../../errors.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { absolutePath, isReserved, isWithin, relativePath } from '../tree/tree-path.js';
import { walk } from '../tree/walk.js';
import type { Extras } from './extras.js';
import { pairByPath } from './pair-by-path.js';
import type { TreeRecord } from './record-format.js';

interface MirrorContext {
  readonly session: ZooKeeperSession;
  readonly target: string;
  readonly extras: Extras;
  readonly excluded: ReadonlySet<string> | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Yields the records, and adds the other znodes of the target to `extras`. */
export async function* collectExtras<T extends TreeRecord>(
  records: AsyncGenerator<T, void, undefined>,
  mirror: MirrorContext,
): AsyncGenerator<T, void, undefined> {
  let lastUnreadable: string | undefined;
  for await (const { path, left, right } of pairByPath(records, readExisting(mirror))) {
    // If the source node could not be read, its children are unknown, so nothing below it counts as extra.
    if (left?.data === null) lastUnreadable = path;
    if (left) yield left;
    else if (right && (lastUnreadable === undefined || !isWithin(lastUnreadable, path)))
      mirror.extras.add(absolutePath(mirror.target, path), right.kind);
  }
}

async function* readExisting({
  session,
  target,
  excluded,
  signal,
}: MirrorContext): AsyncGenerator<Pick<TreeRecord, 'path' | 'kind'>, void, undefined> {
  const skip = (path: string): boolean => isReserved(path, session) || excluded?.has(path) === true;
  try {
    for await (const { path, stat } of walk(session, target, { skip, signal }))
      yield { path: relativePath(target, path), kind: stat?.kind ?? null };
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
  }
}
