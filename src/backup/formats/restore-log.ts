/** The log that a restore or a rescue puts behind the data. Pure. */
import { OP } from '../../zookeeper/jute/index.js';
import { CONFIG_NODE } from './data-files.js';
import { formatLog, type NewTransaction } from './transaction-log.js';

/**
 * The epoch of restored data is so much higher than the last known one. Clients are refused by servers with an older
 * zxid than they have seen, and the ensemble may have had more elections since the data was written.
 */
const EPOCHS_AHEAD = 1000;
/**
 * It grows with the time since the last change in the data, too. Else clients of an ensemble that was restored,
 * removed and restored again would be refused by the second one. No restore takes less time than this.
 */
const AGE_PER_EPOCH_MS = 5000;

/** Returns an epoch that the ensemble cannot have reached, for data of the epoch `last` that has this age. */
export const epochAfter = (last: number, ageMs: number): number =>
  last + EPOCHS_AHEAD + Math.max(Math.floor(ageMs / AGE_PER_EPOCH_MS), 0);

/**
 * Begins an epoch, because servers refuse clients that have seen a higher zxid than their own. Ends all sessions,
 * because their clients know of another state. Empties the list of members, which a single server would keep, and
 * Curator follow.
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
