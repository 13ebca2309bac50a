/** Adds the types to the plan of a change. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { appOf } from './keys.js';
import { findMisplacedTypes } from './misplaced-types.js';
import type { RequestedChanges } from './plan.js';
import type { PreparedPlan } from './prepare.js';
import type { VersionedState } from './state.js';
import { StoredTypes } from './stored-types.js';
import { readTypeRecords } from './type-records.js';
import { planTypeSteps, type TypePlan } from './type-steps.js';
import { findTypeUpdates, type TypeUpdate } from './type-updates.js';

interface PlannedChange {
  readonly state: VersionedState;
  readonly prepared: PreparedPlan;
}

async function readStoredTypes(
  session: ZooKeeperSession,
  { changes, collections = [] }: RequestedChanges,
  { state, prepared }: PlannedChange,
): Promise<StoredTypes> {
  const apps = new Set([...changes, ...collections].map(({ key }) => appOf(key)));
  return new StoredTypes(await readTypeRecords(session, { root: prepared.tree.root, state, apps }));
}

/** Returns the updates of types that a change would make with all permissions. Writes nothing. */
export async function previewTypes(
  session: ZooKeeperSession,
  request: RequestedChanges,
  planned: PlannedChange,
): Promise<TypeUpdate[]> {
  return findTypeUpdates(request, planned.prepared, await readStoredTypes(session, request, planned));
}

/** Plans the types of a change whose root exists. */
export async function planTypes(
  session: ZooKeeperSession,
  request: RequestedChanges,
  planned: PlannedChange,
): Promise<TypePlan> {
  const { state, prepared } = planned;
  const stored = await readStoredTypes(session, request, planned);
  const context = { state, tree: prepared.tree, stored, acls: prepared.acls };
  const updates = findTypeUpdates(request, prepared, stored, await findMisplacedTypes(context));
  return await planTypeSteps(session, context, updates);
}
