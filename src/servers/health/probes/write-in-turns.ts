/**
 * Writes through several members without putting more load on slow disks than one client would. Simultaneous writes
 * wait for two fsyncs instead of one, and a leader drops the followers that exceed `syncLimit`.
 */
import type { RoundTrip } from '../../../zookeeper/index.js';

/** The duration up to which a write counts as fast. Twice this time is below any practical `syncLimit`. */
const FAST_WRITE_MS = 200;

/**
 * Writes through one member at a time until a write shows that the disks are fast, and then through the rest at once.
 * Also stops taking turns if the ensemble commits nothing, because the members would time out one after another. Pass
 * the leader first.
 */
export async function writeInTurns<T>(members: readonly T[], write: (member: T) => Promise<RoundTrip>): Promise<void> {
  let turns = 0;
  let isSlow = false;
  for (const member of members) {
    const roundTrip = await write(member);
    turns += 1;
    if (roundTrip.outcome === 'done') isSlow = (roundTrip.writeMs ?? 0) > FAST_WRITE_MS;
    if (roundTrip.outcome !== 'closed' && !isSlow) break;
  }
  await Promise.all(members.slice(turns).map(write));
}
