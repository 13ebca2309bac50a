/** Raises sequence counters within the transaction of a move, so that the move stays atomic. Pure. */
import { MAX_TRANSACTION_BYTES, transactionSize, type TransactionStep } from '../../zookeeper/index.js';
import { incrementSteps } from '../transfer/counters.js';
import { absolutePath, relativePath } from '../tree/tree-path.js';
import type { MovePaths } from './marker.js';
import type { UsedCounter } from './read-source.js';

/** Returns the steps that give the moved znodes these counters, or undefined if one transaction cannot do that. */
export function planCounterSteps(
  { from, to }: MovePaths,
  counters: readonly UsedCounter[],
): TransactionStep[] | undefined {
  const steps: TransactionStep[] = [];
  const emptyBytes = transactionSize([], '');
  let bytes = 0;
  for (const { path, gap, isOpen } of counters) {
    const increment = incrementSteps(absolutePath(to, relativePath(from, path)));
    bytes += gap * (transactionSize(increment, '') - emptyBytes);
    if (!isOpen || bytes > MAX_TRANSACTION_BYTES) return undefined;
    for (let count = 0; count < gap; count += 1) steps.push(...increment);
  }
  return steps;
}
