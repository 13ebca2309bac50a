/** The error for a queue whose parent has used up its sequence numbers. Pure. */
import { ZkdError } from '../errors.js';
import { cmd } from '../runtime/text/suggestion.js';
import { pluralize } from '../runtime/text/plural.js';

/**
 * Returns the error for an exhausted sequence counter. No client can reset a counter, but a recreated znode starts at
 * 0. `removals` lists the znodes to remove for that, in order. It is empty if the path cannot be removed. The suggested
 * removal is never recursive, so that it fails while a client still holds the lock.
 */
export function sequenceExhaustedError(path: string, removals: readonly string[]): ZkdError {
  const problem = `"${path}" has no sequence numbers left, so two clients could hold it at once`;
  const details = { reason: 'out-of-numbers', path } as const;
  if (removals.length === 0) {
    const fix = 'The counter cannot be reset without removing other znodes: move all its clients to another path';
    return new ZkdError('conflict', `${problem}. ${fix}`, { details, suggestions: [cmd`zkd znode ls ${path}`] });
  }
  const target = pluralize(removals.length, 'the znode with its', 'all these znodes, in this order, with their');
  const fix = `To restart the counter at 0, stop all clients and remove ${target} data and ACL`;
  const suggestions = removals.map((node) => cmd`zkd znode rm ${node}`);
  return new ZkdError('conflict', `${problem}. ${fix}`, { details, suggestions });
}
