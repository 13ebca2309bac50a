/** Validates a change before anything is written. */
import { MAX_TRANSACTION_BYTES, type TransactionStep, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { checkFits } from './decide.js';
import type { KeyChange } from './plan.js';
import { countFitting, findCapacity, tooLargeError } from './transaction-size.js';

export interface PlanSize {
  /** The number of bytes that fit into a transaction. */
  readonly capacity: number;
  /** Whether the steps need more than one transaction. */
  readonly isStaged: boolean;
}

/** Space in a transaction for everything except a value. */
const VALUE_OVERHEAD_BYTES = 1124;

/** Rejects with `usage` if a value is too large for the servers. */
export async function checkSizes(session: ZooKeeperSession, changes: readonly KeyChange[]): Promise<void> {
  for (const { key, value } of changes) {
    const size = (value?.length ?? 0) + VALUE_OVERHEAD_BYTES;
    if (size <= MAX_TRANSACTION_BYTES || (await session.acceptsRequestSize(size))) continue;
    throw tooLargeError(`The value of "${key}" is too large for the servers: it has ${value?.length} bytes`, { key });
  }
}

/** Determines how the steps are written, and rejects with `usage` if they are too many for the servers. */
export async function measureSteps(
  session: ZooKeeperSession,
  root: string,
  steps: readonly TransactionStep[],
): Promise<PlanSize> {
  const capacity = await findCapacity(session, steps);
  const isStaged = countFitting(steps, session.chroot, capacity) < steps.length;
  if (isStaged) await checkFits(session, root, steps);
  return { capacity, isStaged };
}
