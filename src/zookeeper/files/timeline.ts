/**
 * Recognises histories that use the same zxids for different transactions. Servers that restart without any files count
 * from the first epoch again, so only the times show that their writes are not the old ones. Pure.
 */
import { rangesOf, type Inventory } from './inventory.js';
import type { TransactionHeader } from './transaction-log.js';

/** Some transactions of a server, starting with the oldest. */
export type Timeline = readonly Pick<TransactionHeader, 'zxid' | 'timeMs'>[];

/** How far the clocks of two leaders may differ. */
const MAX_CLOCK_SKEW_MS = 5 * 60_000;

export const timelineOf = (inventory: Inventory): Timeline =>
  rangesOf(inventory).flatMap(({ first, firstTimeMs }) =>
    firstTimeMs === undefined ? [] : [{ zxid: first, timeMs: firstTimeMs }],
  );

export const areUnrelated = (a: Timeline, b: Timeline): boolean => hasStartedOver(a, b) || hasStartedOver(b, a);

/** Returns whether the other history had already reached the oldest zxid of this one before that was written. */
function hasStartedOver([oldest]: Timeline, other: Timeline): boolean {
  const next = oldest && other.find(({ zxid }) => zxid >= oldest.zxid);
  if (!oldest || !next) return false;
  const toleranceMs = next.zxid === oldest.zxid ? 0 : MAX_CLOCK_SKEW_MS;
  return next.timeMs + toleranceMs < oldest.timeMs;
}
