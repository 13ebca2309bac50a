/** Merges the changes of a znode up to the delete that is to be undone, and ignores those after it. Pure. */
import type { SortRules } from '../../../znodes/index.js';
import type { TransactionStamp } from '../../data/index.js';
import { counterChange, REPLAY_RULES, type NodeChange } from '../node-changes.js';

export interface Recreation {
  readonly session: bigint;
  readonly data: Buffer;
}

export interface TrackedNode {
  readonly path: string;
  readonly change: NodeChange;
  /** The delete that is to be undone. If the deletion has removed a path twice, the first znode is the original. */
  readonly deleted?: TransactionStamp;
  /** The first and the last creation of a znode of this name after that delete. */
  readonly recreations?: readonly Recreation[];
  /** The highest sequence counter in the merged changes, even if a creation has reset it since. */
  readonly maxCounter?: number;
}

const maxCounterOf = ({ maxCounter, change }: TrackedNode): number => maxCounter ?? change.record.nextSequence ?? 0;

function keepEnds(earlier: readonly Recreation[] = [], later: readonly Recreation[] = []): readonly Recreation[] {
  return [...earlier, ...later].filter((_, index, all) => index === 0 || index === all.length - 1);
}

export const TRACKING_RULES: SortRules<TrackedNode> = {
  write(writer, node) {
    const { change, deleted, recreations = [] } = node;
    REPLAY_RULES.write(writer, change);
    writer.bool(deleted !== undefined);
    if (deleted) writer.long(deleted.zxid).long(BigInt(deleted.timeMs));
    writer.int(recreations.length);
    for (const { session, data } of recreations) writer.sessionId(session).buffer(data);
    writer.int(maxCounterOf(node));
  },
  read(reader) {
    const change = REPLAY_RULES.read(reader);
    const deleted = reader.bool() ? { zxid: reader.long(), timeMs: reader.number() } : undefined;
    const recreations = Array.from({ length: reader.int() }, () => ({
      session: reader.sessionId(),
      data: reader.buffer(),
    }));
    return { path: change.path, change, deleted, recreations, maxCounter: reader.int() };
  },
  combine(earlier, later) {
    const { path } = earlier;
    // After the delete only the counter matters, so that no sequence number is used twice.
    const change = earlier.deleted ? counterChange(path, maxCounterOf(later)) : later.change;
    return {
      path,
      change: REPLAY_RULES.combine(earlier.change, change),
      maxCounter: Math.max(maxCounterOf(earlier), maxCounterOf(later)),
      deleted: earlier.deleted ?? later.deleted,
      recreations: later.deleted ? later.recreations : keepEnds(earlier.recreations, later.recreations),
    };
  },
  isVoid: ({ change, deleted }) => !deleted && REPLAY_RULES.isVoid(change),
  sizeOf: ({ change, recreations = [] }) =>
    recreations.reduce((sum, { data }) => sum + data.length, REPLAY_RULES.sizeOf(change)),
};
