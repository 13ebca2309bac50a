/** Creates the transaction log that a restore or a recovery appends to the data. Pure. */
import { OP } from '../jute/index.js';
import { CONFIG_NODE } from './data-files.js';
import { formatLog, type NewTransaction } from './transaction-log.js';

/**
 * The minimum number of epochs by which restored data is ahead of the last known epoch. Servers reject clients that
 * have seen a higher zxid, and the ensemble may have had more elections since the data was written.
 */
const EPOCHS_AHEAD = 1000;
/**
 * One more epoch is added each time that this period has passed since the last change in the data. Otherwise, if the
 * same backup is restored twice, the second ensemble would reject the clients of the first. No restore takes less time
 * than this.
 */
const AGE_PER_EPOCH_MS = 5000;

/**
 * Returns an epoch that the ensemble cannot have reached by elections. `last` is the last known epoch, and `ageMs` is
 * the time since the last change in the data. A rescue or restore that has left no trace may have started a higher one.
 */
export const epochAfter = (last: number, ageMs: number): number =>
  last + EPOCHS_AHEAD + Math.max(Math.floor(ageMs / AGE_PER_EPOCH_MS), 0);

/** Returns whether zkd has started the later epoch. It skips twice as many epochs, whereas elections skip none. */
export const isNewBeginning = (earlier: number, later: number): boolean => later - earlier >= EPOCHS_AHEAD / 2;

/**
 * Returns a log that does three things. It starts an epoch, because servers reject clients that have seen a higher zxid
 * than their own. It closes all sessions, because their clients know a different state. And it empties the list of
 * members, because a standalone server would keep that list, and Curator would follow it.
 */
export function createRestoreLog(
  epoch: number,
  sessions: Iterable<bigint>,
  timeMs: number,
): { name: string; content: Buffer } {
  const first = (BigInt(epoch) << 32n) + 1n;
  const steps: Omit<NewTransaction, 'zxid' | 'timeMs'>[] = [
    { session: 0n, type: OP.set, writeBody: (body) => body.string(CONFIG_NODE).string('').int(0) },
    ...Array.from(sessions, (session) => ({ session, type: OP.close })),
  ];
  const content = formatLog(steps.map((step, index) => ({ ...step, zxid: first + BigInt(index), timeMs })));
  return { name: `log.${first.toString(16)}`, content };
}
