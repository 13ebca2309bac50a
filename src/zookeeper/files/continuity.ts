/**
 * Decides whether transactions are missing between two zxids. Within an epoch, the zxids show that. A new epoch can
 * start after any zxid, so there the result depends on what the caller has read. Pure.
 */
import { counterOf, isTransaction } from '../four-letter-words.js';
import { CONFIDENCE, type Confidence } from './epoch-change.js';

/**
 * The health check raises an alarm only for a `gap`. Whatever replays logs, such as a recovery or a restore, continues
 * only if they are `continuous`.
 */
export type Continuity = 'continuous' | 'gap' | 'unknown';

/** What is known about the start of an epoch, from the strongest evidence to the weakest. */
export interface EpochEvidence {
  /** The last transaction that the ensemble committed before the epoch. */
  readonly predecessor?: bigint;
  /** Zxids that the history is known to include. */
  readonly reached?: readonly bigint[];
  /** Whether the checksums of the earlier log were verified, and it has no damage that could hide transactions. */
  readonly isLogIntact?: boolean;
  /** What the server's snapshots and digests say, if they were compared. */
  readonly confidence?: Confidence;
}

export function checkContinuity(last: bigint, next: bigint, evidence: EpochEvidence = {}): Continuity {
  if (next <= last + 1n) return 'continuous';
  if (counterOf(next) !== 1n) return 'gap';
  const { predecessor, reached = [], isLogIntact, confidence } = evidence;
  if (predecessor !== undefined) return last >= predecessor ? 'continuous' : 'gap';
  if (reached.some((zxid) => isTransaction(zxid) && last < zxid && zxid < next)) return 'gap';
  return isLogIntact && confidence !== CONFIDENCE.none ? 'continuous' : 'unknown';
}
