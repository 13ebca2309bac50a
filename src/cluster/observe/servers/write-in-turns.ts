/**
 * Writes through several members without being harder on slow disks than one client. Simultaneous writes wait for two
 * fsyncs instead of one, and a leader drops the followers that exceed `syncLimit`.
 */
import type { RoundTrip } from '../../../zookeeper/index.js';

/** Twice this time is below any practical `syncLimit`. */
const FAST_WRITE_MS = 200;

/**
 * Writes through one member after the other, until a write shows that the disks are fast. It also stops taking turns if
 * nothing is committed at all, because each member would use up its time limit. So the leader should come first.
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
