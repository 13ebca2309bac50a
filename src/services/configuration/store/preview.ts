/** Predicts the result of a change without writing anything. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { ChangeRequest, ChangeResult } from './change.js';
import { checkExpected, type ChangedKey, type KeyChange } from './plan.js';
import { readAffectedNodes } from './prepare.js';
import { readConfiguration, type ConfigurationKey } from './read.js';
import { readState } from './state.js';
import { checkSizes, validatePlan } from './validate.js';

/**
 * Returns the keys that `changeKeys` would change, and the current revision. Rejects like `changeKeys`, but cannot
 * detect a missing write permission, because the servers report that only for an actual write.
 */
export async function previewKeys(
  session: ZooKeeperSession,
  { root, changes }: Omit<ChangeRequest, 'by'>,
): Promise<ChangeResult> {
  await checkSizes(session, changes);
  const state = await readState(session, root);
  if (state.pending === null) {
    const { prepared } = await validatePlan(session, root, changes);
    return { changed: prepared.plan.changed, revision: state.revision };
  }
  // An earlier change is committed but not yet written to its znodes. A real run would write it first, so compare with
  // the configuration that readers see, which includes that change.
  await readAffectedNodes(session, root, changes);
  const { keys, revision } = await readConfiguration(session, { root });
  return { changed: changes.flatMap((change) => predictChange(change, keys.get(change.key))), revision };
}

function predictChange(change: KeyChange, current: ConfigurationKey | undefined): ChangedKey[] {
  const { key, value } = change;
  checkExpected(change, current);
  if (value === null) return current ? [{ key, action: 'deleted' }] : [];
  if (!current) return [{ key, action: 'created' }];
  return current.value.equals(value) ? [] : [{ key, action: 'changed' }];
}
