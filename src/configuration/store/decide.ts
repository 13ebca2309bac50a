/**
 * Decides a change that is too large for one transaction. Its values are staged outside the tree, and it takes effect
 * when the state of the root refers to it.
 */
import { hasReason, mayBeDone, type ZkdError } from '../../errors.js';
import {
  joinPath,
  OPEN_ACL,
  stepSize,
  transactionSize,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { commit, overtaken, type Commit } from './commit.js';
import type { KeyChange } from './plan.js';
import { ensureNode, readAcls, type PreparedPlan } from './prepare.js';
import { packChanges, unstage, type StagedPart } from './staged.js';
import { CHANGERS, STAGED, statePath } from './state.js';
import { tooLarge, withChecks } from './transaction-size.js';

export interface Decision extends Omit<Commit, 'steps'> {
  readonly changes: readonly KeyChange[];
  readonly prepared: PreparedPlan;
  /** Bytes that fit into a transaction. */
  readonly room: number;
}

/**
 * Stages and decides a change that has passed {@link checkFits}, and returns its revision. If it rejects, it does so
 * like `commit`. Also rejects with `denied` if a node may not be written, because a decided change must always be
 * possible to write. A key that a client other than zkd creates at the moment of the decision goes unnoticed and is
 * overwritten.
 */
export async function decideStaged(
  session: ZooKeeperSession,
  { changes, prepared, room, ...decision }: Decision,
): Promise<number> {
  const { root, change } = decision;
  const { steps, checks } = prepared.plan;
  const changer = joinPath(CHANGERS, change.id);
  const parts = await partsOf(session, { root, changes, prepared, room });
  for (const path of [STAGED, CHANGERS]) await ensureNode(session, path);
  await session.create(changer, new Uint8Array(), { mode: 'ephemeral' });
  try {
    await stageChange(session, { root, id: change.id, parts });
    await rehearse(session, { root, steps, changer });
    const conditions: TransactionStep[] = [{ kind: 'check', path: changer }, ...steps.flatMap(unchanged)];
    return await commit(session, { ...decision, steps: await withChecks(session, conditions, checks) });
  } catch (error) {
    // If the outcome is unknown, the change may have been decided, so its values must stay.
    if (!mayBeDone(error)) await unstage(session, change.id).catch(() => undefined);
    throw error;
  }
}

async function stageChange(
  session: ZooKeeperSession,
  { root, id, parts }: { readonly root: string; readonly id: string; readonly parts: readonly StagedPart[] },
): Promise<void> {
  const folder = joinPath(STAGED, id);
  await session.create(folder, Buffer.from(root));
  for (const [index, part] of parts.entries()) {
    await session
      .transact([{ kind: 'create', path: joinPath(folder, String(index)), ...part }])
      .catch(unlessLost(root));
  }
}

/** Nothing is decided yet, so the change starts again after a lost response. */
const unlessLost = (root: string) => (error: unknown) => {
  throw mayBeDone(error) ? overtaken(root, error) : error;
};

/**
 * Staged values are protected like the final ones: each has the ACL of its node, or of the folder in which the node
 * will be created.
 */
async function partsOf(
  session: ZooKeeperSession,
  { root, changes, prepared: { plan, tree }, room }: Pick<Decision, 'root' | 'room' | 'changes' | 'prepared'>,
): Promise<StagedPart[]> {
  const models = new Map(
    plan.changed.map(({ key }) => [
      key,
      (tree.find(key) ?? tree.called(key)[0] ?? tree.locate(key).folder)?.path ?? root,
    ]),
  );
  const acls = await readAcls(session, [...new Set(models.values())]);
  return packChanges(
    changes
      .filter(({ key }) => models.has(key))
      .map(({ key, value }) => ({ key, value, wasThere: tree.called(key).length > 0 })),
    (key) => acls.get(models.get(key) ?? root) ?? OPEN_ACL,
    room,
  );
}

/**
 * Rejects a change that could not be written after the decision. Each step must fit into a transaction, and for the
 * rehearsal all steps without their data must fit into one.
 */
export async function checkFits(
  session: ZooKeeperSession,
  root: string,
  steps: readonly TransactionStep[],
): Promise<void> {
  const condition: TransactionStep = { kind: 'check', path: statePath(root) };
  const sizeOf = (some: readonly TransactionStep[]): number =>
    transactionSize([condition, ...some], session.chroot ?? '');
  const largest = steps.reduce((one, other) => (stepSize(other) > stepSize(one) ? other : one));
  if (!(await session.takes(sizeOf([largest]))))
    throw tooLarge(`The value of "${largest.path}" is too large for the servers`, { path: largest.path });
  const size = sizeOf(steps.map(withoutData));
  if (await session.takes(size)) return;
  const why = `their names and ACLs need a request of ${size} bytes, which is more than the servers take`;
  throw tooLarge(`${steps.length} znodes are too many to change at once: ${why}`, { path: condition.path });
}

/** Lets the server check all steps and the permissions for them, in a transaction whose last step always fails. */
async function rehearse(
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
    if (!isLastStep) unlessLost(root)(error);
  }
}

const withoutData = (step: TransactionStep): TransactionStep =>
  'data' in step ? { ...step, data: new Uint8Array() } : step;

/** Returns the check that a node still has the version that the step requires. */
function unchanged(step: TransactionStep): TransactionStep[] {
  if (step.kind === 'create' || step.version === undefined) return [];
  return [{ kind: 'check', path: step.path, version: step.version }];
}
