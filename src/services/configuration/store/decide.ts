/**
 * Commits ("decides") a change that is too large for one transaction. Its values are staged outside the tree, and the
 * change takes effect as soon as the root's state refers to it.
 */
import { hasReason, mayBeDone, type ZkdError } from '../../../errors.js';
import {
  joinPath,
  OPEN_ACL,
  stepSize,
  transactionSize,
  type AclEntry,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { commit, stateStep, writeConflictError, type Commit } from './commit.js';
import type { KeyChange } from './plan.js';
import { ensureNode, readAcls, type PreparedPlan } from './prepare.js';
import { packChanges, removeStaged, stageRecord, type StagedPart } from './staged.js';
import { CHANGERS_PATH, STAGED_PATH, statePath } from './state.js';
import { tooLargeError, withChecks } from './transaction-size.js';
import { READ_ONLY_ACL } from './type-markers.js';
import { isMarker } from './type-records.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface Decision extends Omit<Commit, 'steps'> {
  readonly changes: readonly KeyChange[];
  readonly prepared: PreparedPlan;
  /** The steps that write the records of types. */
  readonly typeSteps: readonly TransactionStep[];
  /** The number of bytes that fit into a transaction. */
  readonly capacity: number;
}

/**
 * Stages and commits a change that has passed {@link checkFits}, and returns its revision. Rejects like `commit`. Also
 * rejects with `denied` if the session may not write one of the znodes, because a committed change must always be
 * writable. If a client other than zkd creates one of the keys during the commit, this goes unnoticed and the key is
 * overwritten.
 */
export async function decideStaged(session: ZooKeeperSession, request: Decision): Promise<number> {
  const { root, state, change, keys, prepared, typeSteps } = request;
  const { checks } = prepared.plan;
  const steps = [...prepared.plan.steps, ...typeSteps];
  const changer = joinPath(CHANGERS_PATH, change.id);
  const parts = await buildStagedParts(request);
  // The records of types are children of the state.
  const parents = state.version === null ? [stateStep(root, state, state)] : [];
  for (const path of [STAGED_PATH, CHANGERS_PATH]) await ensureNode(session, path);
  await session.create(changer, new Uint8Array(), { mode: 'ephemeral' });
  try {
    await stageChange(session, { root, id: change.id, parts });
    await runTrialTransaction(session, { root, steps: [...parents, ...steps], changer });
    const conditions: TransactionStep[] = [{ kind: 'check', path: changer }, ...steps.flatMap(versionCheckOf)];
    return await commit(session, { root, state, change, keys, steps: await withChecks(session, conditions, checks) });
  } catch (error) {
    // If the outcome is unknown, the change may have been decided, so its values must stay.
    if (!mayBeDone(error))
      await removeStaged(session, change.id).catch(ignoreError('The next change removes abandoned values'));
    throw error;
  }
}

async function stageChange(
  session: ZooKeeperSession,
  { root, id, parts }: { readonly root: string; readonly id: string; readonly parts: readonly StagedPart[] },
): Promise<void> {
  const folder = joinPath(STAGED_PATH, id);
  await session.create(folder, Buffer.from(root));
  for (const [index, part] of parts.entries()) {
    await session
      .transact([{ kind: 'create', path: joinPath(folder, String(index)), ...part }])
      .catch(replanIfLost(root));
  }
}

/** Returns a handler that turns a lost response into a conflict. Nothing is decided yet, so the change starts over. */
const replanIfLost = (root: string) => (error: unknown) => {
  throw mayBeDone(error) ? writeConflictError(root, error) : error;
};

/**
 * Packs the changed values for staging. Staged values are protected like the final ones: each gets the ACL of its key's
 * znode, or of the folder in which that znode will be created.
 */
async function buildStagedParts(decision: Decision): Promise<StagedPart[]> {
  const { root, changes, prepared, typeSteps, capacity } = decision;
  const { plan, tree } = prepared;
  const aclSourceOf = (key: string): string => {
    const node = tree.find(key) ?? tree.nodesNamed(key)[0] ?? tree.locate(key).folder;
    return node?.path ?? root;
  };
  const aclSources = new Map(plan.changed.map(({ key }) => [key, aclSourceOf(key)]));
  const setRecords = typeSteps.filter(({ kind, path }) => kind === 'set' && !isMarker(path)).map(({ path }) => path);
  const acls = await readAcls(prepared.acls, [...new Set(aclSources.values()), ...setRecords]);
  const staged = changes
    .filter(({ key }) => aclSources.has(key))
    .map(({ key, value }) => ({ key, value, existed: tree.nodesNamed(key).length > 0 }));
  const recordAcls = new Map<string, readonly AclEntry[]>();
  const aclOfStep = (step: TransactionStep): readonly AclEntry[] => {
    if (step.kind === 'delete') return OPEN_ACL;
    if (step.kind === 'create') return step.acl;
    // A marker is no secret, and the session may be unable to copy its ACL.
    return isMarker(step.path) ? READ_ONLY_ACL : (acls.get(step.path) ?? []);
  };
  const records = typeSteps.map((step) => {
    const record = stageRecord(step);
    recordAcls.set(record.key, aclOfStep(step));
    return record;
  });
  const aclOf = (key: string): readonly AclEntry[] =>
    recordAcls.get(key) ?? acls.get(aclSources.get(key) ?? root) ?? OPEN_ACL;
  return packChanges([...staged, ...records], aclOf, capacity);
}

/**
 * Rejects a change that would be too large to write after it has been committed. Each step must fit into a transaction.
 * In addition, all steps without their data must fit into the single transaction of `runTrialTransaction`.
 */
export async function checkFits(
  session: ZooKeeperSession,
  root: string,
  steps: readonly TransactionStep[],
): Promise<void> {
  const condition: TransactionStep = { kind: 'check', path: statePath(root) };
  const sizeOf = (subset: readonly TransactionStep[]): number =>
    transactionSize([condition, ...subset], session.chroot ?? '');
  const largest = steps.reduce((a, b) => (stepSize(b) > stepSize(a) ? b : a));
  if (!(await session.acceptsRequestSize(sizeOf([largest]))))
    throw tooLargeError(`The value of "${largest.path}" is too large for the servers`, { path: largest.path });
  const size = sizeOf(steps.map(withoutData));
  if (await session.acceptsRequestSize(size)) return;
  const reason = `their names and ACLs need a request of ${size} bytes, which exceeds the limit of the servers`;
  throw tooLargeError(`${steps.length} znodes are too many to change at once: ${reason}`, { path: condition.path });
}

/** Lets the server check all steps and their permissions without applying them: the last step always fails. */
async function runTrialTransaction(
  session: ZooKeeperSession,
  {
    root,
    steps,
    changer,
  }: { readonly root: string; readonly steps: readonly TransactionStep[]; readonly changer: string },
): Promise<void> {
  try {
    await session.transact([...steps.map(withoutData), { kind: 'check', path: changer, version: 1 }]);
  } catch (error) {
    const isLastStep = hasReason(error, 'bad-version') && (error as ZkdError).details['path'] === changer;
    if (!isLastStep) replanIfLost(root)(error);
  }
}

const withoutData = (step: TransactionStep): TransactionStep =>
  'data' in step ? { ...step, data: new Uint8Array() } : step;

/** Returns the check that a node still has the version that the step requires. */
function versionCheckOf(step: TransactionStep): TransactionStep[] {
  if (step.kind === 'create' || step.version === undefined) return [];
  return [{ kind: 'check', path: step.path, version: step.version }];
}
