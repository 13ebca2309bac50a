/** Recognizes the clean-up of an application: deletes that its session keeps repeating below one parent. Pure. */
import { parentPath } from '../../../zookeeper/index.js';
import type { TransactionStamp } from '../../data/index.js';
import { RecentMap } from './recent-map.js';

/** The requests of one loop follow each other faster than this, unless the network or the servers are slow. */
export const SHORT_PAUSE_MS = 20;
/** A person needs at least this long for the next command. */
export const LONG_PAUSE_MS = 3000;

const MIN_ROUNDS = 3;
/** A burst, or a tree in it, is unusual if it is this many times as large as those of all other bursts. */
const UNUSUAL_FACTOR = 3;

/** Tracks a size that each burst has, and that may still grow. */
class UsualSize {
  #largest: { readonly burst: DeleteBurst; readonly size: number } | undefined;
  #secondLargest = 0;

  update(burst: DeleteBurst, size: number): void {
    const largest = this.#largest ?? { burst, size };
    if (largest.burst !== burst) this.#secondLargest = Math.max(this.#secondLargest, Math.min(largest.size, size));
    this.#largest = size > largest.size ? { burst, size } : largest;
  }

  isRecord(burst: DeleteBurst): boolean {
    return this.#largest?.burst === burst && this.#largest.size > this.#secondLargest;
  }

  isUsual(burst: DeleteBurst): boolean {
    return this.#largest?.burst !== burst || this.#largest.size < UNUSUAL_FACTOR * this.#secondLargest;
  }
}

/** The deletes of one session below one parent. */
interface ParentHistory {
  /** How often the session has deleted children here, with new ones having been created since the time before. */
  rounds: number;
  /** The size of the smallest tree that was deleted with such a child. */
  smallestTree: number;
  last: TransactionStamp;
  current?: DeleteBurst;
  readonly burstSizes: UsualSize;
  readonly treeSizes: UsualSize;
}

/** Consecutive deletes of one session below one parent. A pause or another write of that session ends the burst. */
export class DeleteBurst {
  /** The number of deleted znodes, including the descendants of the parent's children. */
  count = 0;

  constructor(private readonly parent: ParentHistory) {}

  /** The answer can change with later deletes. A tree has to be replaced as often as it has znodes. */
  get isCleanUp(): boolean {
    const { rounds, smallestTree, burstSizes, treeSizes } = this.parent;
    return rounds >= Math.max(MIN_ROUNDS, smallestTree) && burstSizes.isUsual(this) && treeSizes.isUsual(this);
  }

  /** Whether it is larger than all other bursts below its parent. */
  get isLargest(): boolean {
    return this.parent.burstSizes.isRecord(this);
  }

  addTree(size: number): void {
    this.count += size;
    this.parent.burstSizes.update(this, this.count);
    this.parent.treeSizes.update(this, size);
  }
}

/** Follows the deletes of one session. */
export class CleanUpTracker {
  readonly #parents = new RecentMap<ParentHistory>();
  #lastWriteZxid = 0n;
  #lastDeleteMs = 0;
  /** The largest tree since the last write or pause. Kafka deletes single znodes together with each topic. */
  #largestTree = 0;

  /** `lastCreations` has the zxid at which any session has last created a child, by the path of the parent. */
  constructor(private readonly lastCreations: RecentMap<bigint>) {}

  recordWrite(zxid: bigint): void {
    this.#lastWriteZxid = zxid;
    this.#largestTree = 0;
  }

  /** Returns the burst to which the delete belongs. */
  recordDelete(path: string, stamp: TransactionStamp): DeleteBurst {
    const treeSize = 1 + (this.#parents.take(path)?.current?.count ?? 0);
    if (stamp.timeMs - this.#lastDeleteMs > LONG_PAUSE_MS) this.#largestTree = 0;
    this.#largestTree = Math.max(this.#largestTree, treeSize);
    this.#lastDeleteMs = stamp.timeMs;

    const key = parentPath(path) ?? '/';
    const parent = this.#parents.get(key) ?? startHistory(stamp);
    this.#parents.set(key, parent);
    const hasWritten = this.#lastWriteZxid > parent.last.zxid;
    const pauseMs = stamp.timeMs - parent.last.timeMs;
    const hasNewChildren = (this.lastCreations.get(key) ?? 0n) > parent.last.zxid;
    if (hasNewChildren && (hasWritten || pauseMs > LONG_PAUSE_MS)) parent.rounds += 1;
    if (!parent.current || hasWritten || pauseMs > SHORT_PAUSE_MS) parent.current = new DeleteBurst(parent);
    parent.smallestTree = Math.min(parent.smallestTree, this.#largestTree);
    parent.last = stamp;
    parent.current.addTree(treeSize);
    return parent.current;
  }
}

const startHistory = (last: TransactionStamp): ParentHistory => ({
  rounds: 1,
  smallestTree: Infinity,
  last,
  burstSizes: new UsualSize(),
  treeSizes: new UsualSize(),
});
