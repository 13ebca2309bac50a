/** Predicts the result of a change without writing anything. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { ChangeRequest, ChangeResult } from './change.js';
import { checkExpected, type ChangedKey, type KeyChange } from './plan.js';
import { previewTypes } from './plan-types.js';
import { readAffectedNodes, readPlan } from './prepare.js';
import { readConfiguration, type ConfigurationKey } from './read.js';
import { readState } from './state.js';
import { describeCollectionChange, describeTypeChange, withTypeChanges } from './type-updates.js';
import { checkSizes, measureSteps } from './validate.js';

/**
 * Returns the keys that `changeKeys` would change, and the current revision. Rejects like `changeKeys`, but cannot
 * detect a missing write permission, because the servers report that only for an actual write.
 */
export async function previewKeys(
  session: ZooKeeperSession,
  request: Omit<ChangeRequest, 'by'>,
): Promise<ChangeResult> {
  const { root, changes, collections = [] } = request;
  await checkSizes(session, changes);
  const state = await readState(session, root);
  if (state.pending === null) {
    const prepared = await readPlan(session, root, request);
    await measureSteps(session, root, prepared.plan.steps);
    const updates = await previewTypes(session, request, { state, prepared });
    return { changed: withTypeChanges(request, prepared.plan.changed, updates), revision: state.revision };
  }
  // An earlier change is committed but not yet written to its znodes. A real run would write it first, so compare with
  // the configuration that readers see, which includes that change.
  await readAffectedNodes(session, root, changes);
  const current = await readConfiguration(session, { root });
  const changed = [
    ...changes.flatMap((change) => predictChange(change, current.keys.get(change.key))),
    ...collections.flatMap((change) => describeCollectionChange(change, current.collections.get(change.key)) ?? []),
  ];
  return { changed, revision: current.revision };
}

function predictChange(change: KeyChange, current: ConfigurationKey | undefined): ChangedKey[] {
  const { key, value } = change;
  checkExpected(change, current);
  if (value === null) return current ? [{ key, action: 'deleted' }] : [];
  if (!current) return [{ key, action: 'created' }];
  const action = current.value.equals(value) ? undefined : 'changed';
  const typeChange = describeTypeChange(change, current.type, action);
  if (typeChange) return [typeChange];
  return action ? [{ key, action }] : [];
}
