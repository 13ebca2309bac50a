/** Determines which types a change adds, replaces and removes. Pure. */
import { foldersOf, keyOfPath } from './keys.js';
import type { ChangedKey, CollectionChange, KeyChange, RequestedChanges } from './plan.js';
import type { PreparedPlan } from './prepare.js';
import { anchorNameOf, type StoredTypes } from './stored-types.js';
import { typeWithValue, type CollectionType, type ValueType } from './types.js';

export interface TypeUpdate {
  readonly key: string;
  readonly isCollection: boolean;
  /** The type that applies before the change. */
  readonly before: ValueType | CollectionType | undefined;
  /** The type after the change, or null for none. It may stay the same, and only move to another record. */
  readonly after: ValueType | CollectionType | null;
  readonly anchor?: number;
  /** Whether the type results from a step of the change, for which the servers check the permission. */
  readonly hasStep: boolean;
  /** The entry for the result, if this update adds or replaces one. */
  readonly changed?: ChangedKey;
}

/** Returns the updates for a plan. The types of `misplaced` keys are stored again, even if they do not change. */
export function findTypeUpdates(
  { changes, collections = [] }: RequestedChanges,
  prepared: PreparedPlan,
  stored: StoredTypes,
  misplaced: ReadonlySet<string> = new Set(),
): TypeUpdate[] {
  const actions = new Map(prepared.plan.changed.map(({ key, action }) => [key, action]));
  const updates: TypeUpdate[] = [];
  for (const change of changes) {
    const { key } = change;
    const entry = stored.values.get(key);
    if (!entry && !change.type) continue;
    const node = prepared.tree.find(key);
    const before = node && stored.typeOf(key, node, node.data);
    const after = typeAfter(change, before);
    const action = actions.get(key);
    const isSame = (before ?? null) === after && !misplaced.has(key);
    if (isSame && action === undefined) continue;
    const changed = describeTypeChange(change, before, action);
    updates.push({ key, isCollection: false, before, after, hasStep: action !== undefined, changed });
  }
  return [...updates, ...findCollectionUpdates(collections, prepared, stored, misplaced)];
}

function typeAfter({ value, type }: KeyChange, before: ValueType | undefined): ValueType | null {
  if (value === null) return null;
  if (type !== undefined) return type;
  return before === undefined ? null : typeWithValue(before, value);
}

/** Returns the entry of the result if the type adds something to the `action` on the value. */
export function describeTypeChange(
  change: KeyChange,
  before: ValueType | undefined,
  action: ChangedKey['action'] | undefined,
): ChangedKey | undefined {
  const { key, type, isImplied = false } = change;
  const after = typeAfter(change, before);
  if (after === (before ?? null)) return undefined;
  if (action === undefined) return isImplied ? undefined : { key, action: 'changed' };
  return type === undefined && after === 'string' ? { key, action, lostType: before } : undefined;
}

function findCollectionUpdates(
  collections: readonly CollectionChange[],
  prepared: PreparedPlan,
  stored: StoredTypes,
  misplaced: ReadonlySet<string>,
): TypeUpdate[] {
  if (collections.length === 0 && stored.collections.size === 0) return [];
  const { tree } = prepared;
  const created = namesOfSteps(prepared, 'create');
  const deleted = namesOfSteps(prepared, 'delete');
  const willExist = (name: string): boolean =>
    created.has(name) || (tree.nodesNamed(name).length > 0 && !deleted.has(name));
  const anchorOf = (key: string): number => foldersOf(key).reverse().findLastIndex(willExist) + 1;
  const updates = new Map<string, TypeUpdate>();
  // zkd deletes a folder with its last key, and the collections in it must stay.
  for (const [key, entry] of stored.collections) {
    const isAffected = deleted.size > 0 && deleted.has(anchorNameOf(key, entry));
    const type = isAffected || misplaced.has(key) ? stored.collectionTypeOf(key, tree) : undefined;
    if (!type) continue;
    const anchor = isAffected ? anchorOf(key) : entry.anchor;
    updates.set(key, { key, isCollection: true, before: type, after: type, anchor, hasStep: isAffected });
  }
  for (const change of collections) {
    const { key, type } = change;
    const before = stored.collectionTypeOf(key, tree);
    if ((before ?? null) === type) continue;
    const changed = describeCollectionChange(change, before);
    // Removing a list with its elements needs no other permission than removing those.
    const hasStep = type === null && change.isImplied && deleted.size > 0;
    updates.set(key, { key, isCollection: true, before, after: type, anchor: anchorOf(key), hasStep, changed });
  }
  return [...updates.values()];
}

export function describeCollectionChange(
  { key, type, isImplied }: CollectionChange,
  before: CollectionType | undefined,
): ChangedKey | undefined {
  if (isImplied || (before ?? null) === type) return undefined;
  if (type === null) return { key, action: 'deleted' };
  return { key, action: before === undefined ? 'created' : 'changed' };
}

function namesOfSteps({ plan, tree }: PreparedPlan, kind: 'create' | 'delete'): Set<string> {
  return new Set(plan.steps.flatMap((step) => (step.kind === kind ? (keyOfPath(tree.root, step.path) ?? []) : [])));
}

/** Returns the names on which the updates depend. A concurrent change must not delete the folder of a new list. */
export function namesOfUpdates(updates: readonly TypeUpdate[]): string[] {
  const anchored = updates.filter(({ anchor = 0 }) => anchor > 0);
  return [...updates.map(({ key }) => key), ...anchored.map((update) => anchorNameOf(update.key, update))];
}

/** Adds the changes of types to the changed keys of a plan, in the order of the request. */
export function withTypeChanges(
  { changes }: RequestedChanges,
  changedValues: readonly ChangedKey[],
  updates: readonly TypeUpdate[],
): readonly ChangedKey[] {
  const reported = updates.filter(({ changed }) => changed !== undefined);
  if (reported.length === 0) return changedValues;
  const byKey = new Map(changedValues.map((changed) => [changed.key, changed]));
  const collections: ChangedKey[] = [];
  for (const { key, isCollection, changed } of reported) {
    if (changed && isCollection) collections.push(changed);
    else if (changed) byKey.set(key, changed);
  }
  return [...changes.flatMap(({ key }) => byKey.get(key) ?? []), ...collections];
}
