/** Rejects a contender whose sequence number does not give it a definite position in the queue. */
import { ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import {
  hasExhaustedCounter,
  isExhaustedSequence,
  joinPath,
  nodeName,
  sequenceExhaustedError,
  parentPath,
} from '../../../zookeeper/index.js';
import { parseContenderName } from '../inspect/layouts.js';
import { MINIMUM_HOLD_NODE } from '../inspect/minimum-hold-node.js';
import { findTie, sequenceOf, type QueueKind } from './contender-kind.js';
import type { QueueClient } from './queue-client.js';

export interface SequenceCheck {
  readonly kind: QueueKind;
  /** Children of the node's parent, listed after the node was created. */
  readonly names: readonly string[];
  /** The znode below which the contender will create its next node, such as the `leases` znode of a semaphore. */
  readonly nextParent?: string;
}

/** Rejects with `conflict` if the node's sequence number is the highest possible, negative, or a duplicate. */
export async function checkSequenceNumber(queue: QueueClient, node: string, check: SequenceCheck): Promise<void> {
  const path = parentPath(node) ?? '/';
  if (isExhaustedSequence(sequenceOf(check.kind, nodeName(node))))
    throw sequenceExhaustedError(path, await planReset(queue, path, check));
  const tie = findTie(check.kind, nodeName(node), check.names);
  if (tie !== undefined) throw duplicateNumberError(path, tie);
}

/** Returns the znodes whose removal resets the sequence counter, or none if that would delete unrelated znodes. */
async function planReset(queue: QueueClient, path: string, { names, nextParent }: SequenceCheck): Promise<string[]> {
  const hasOtherChildren = names.some((name) => name !== MINIMUM_HOLD_NODE && parseContenderName(name) === undefined);
  if (path === '/' || hasOtherChildren) return [];
  const removals = names.includes(MINIMUM_HOLD_NODE) ? [joinPath(path, MINIMUM_HOLD_NODE), path] : [path];
  if (nextParent === undefined) return removals;
  const stat = await queue.retry(() => queue.session.exists(nextParent));
  return stat !== null && hasExhaustedCounter(stat) ? [...removals, nextParent] : removals;
}

/**
 * Returns the error for a duplicate sequence number. Duplicates occur when a client has chosen a number itself, for
 * example by copying the znodes of a lock.
 */
function duplicateNumberError(path: string, otherName: string): ZkdError {
  return new ZkdError(
    'conflict',
    `"${otherName}" in "${path}" has the same sequence number as this contender, so both could hold the lock at once. Run the command again to get a new number`,
    {
      details: { reason: 'same-number', path, holder: joinPath(path, otherName) },
      suggestions: [cmd`zkd znode stat ${joinPath(path, otherName)}`],
    },
  );
}
