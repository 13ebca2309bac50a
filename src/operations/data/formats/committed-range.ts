/** Tracks which zxids an ensemble has committed. Pure. */
import { checkContinuity } from '../../../zookeeper/files/index.js';
import { counterOf } from '../../../zookeeper/index.js';

export class CommittedRange {
  constructor(
    /** The last zxid that is known to be committed. A running member also logs proposals beyond it. */
    readonly last: bigint,
    /**
     * Maps the first zxid of an epoch to the last zxid that was committed before that epoch. An epoch has an entry only
     * if the logs of a member show this zxid.
     */
    private readonly predecessors: ReadonlyMap<bigint, bigint>,
  ) {}

  /**
   * Returns whether a zxid was committed. Returns false for a proposal that was discarded or may still be in flight.
   */
  has(zxid: bigint): boolean {
    if (zxid > this.last) return false;
    for (const [first, predecessor] of this.predecessors) {
      // A zxid with the counter 0 is not a proposal. It names a snapshot from the start of an epoch.
      if (zxid > predecessor && zxid < first) return counterOf(zxid) === 0n;
    }
    return true;
  }

  /** Returns whether it is known that nothing was committed between two zxids. */
  follows(last: bigint, next: bigint): boolean {
    return checkContinuity(last, next, { predecessor: this.predecessorOf(next) }) === 'continuous';
  }

  predecessorOf(first: bigint): bigint | undefined {
    return this.predecessors.get(first);
  }
}
