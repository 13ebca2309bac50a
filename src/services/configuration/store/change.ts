/**
 * Changes keys in three steps: read, plan, commit. If possible, everything is written in one transaction, which also
 * updates the root's state, so that readers and other processes notice the change. A larger change is first staged and
 * committed as a whole ("decided", see `decide.ts`), and then written to its znodes (`apply-staged.ts`).
 */
import { randomBytes } from 'node:crypto';
import { mayBeDone, ZkdError } from '../../../errors.js';
import type { TransactionStep, ZooKeeperSession } from '../../../zookeeper/index.js';
import {
  repeatedConnectionLossError,
  backOff,
  commit,
  isWriteConflict,
  MAX_ATTEMPTS,
  MAX_CONNECTION_LOSSES,
} from './commit.js';
import { decideStaged } from './decide.js';
import type { ChangedKey, RequestedChanges } from './plan.js';
import { planTypes } from './plan-types.js';
import { ensureNode, ensureRoot, needsRoot, readPlan } from './prepare.js';
import { removeAbandonedChanges } from './staged.js';
import { readState, ROOTS_PATH } from './state.js';
import { waitUntilWritten, applyStaged } from './apply-staged.js';
import { withChecks } from './transaction-size.js';
import { namesOfUpdates, withTypeChanges } from './type-updates.js';
import { checkSizes, measureSteps } from './validate.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface ChangeRequest extends RequestedChanges {
  readonly root: string;
  /** The author of the change, which is shown to other users. */
  readonly by: string;
}

export interface ChangeResult {
  /** The keys that were not up to date, in the order of the request. */
  readonly changed: readonly ChangedKey[];
  /** Revision of the configuration after the change. */
  readonly revision: number;
  /** The keys and collections whose new types were not stored, because the session lacks a permission. */
  readonly untyped?: readonly string[];
  /** If no key has changed, the number of those whose types were stored anyway. */
  readonly typedCount?: number;
}

/**
 * Applies all the changes or none, as seen by readers that use `readConfiguration`. If a killed process has committed a
 * change without writing all its znodes, that change is finished first. Safe to repeat.
 *
 * Rejects with `conflict` if a key does not have the expected version, and with `denied` without permission to read or
 * write a node. After a lost connection, `details.outcome` is `unknown` (either all changes are applied or none) or
 * `decided` (the changes are applied, and the next change writes the missing nodes).
 */
export async function changeKeys(session: ZooKeeperSession, request: ChangeRequest): Promise<ChangeResult> {
  await checkSizes(session, request.changes);
  let connectionLosses = 0;
  const onConflict = ({ cause }: Error): void => {
    if (mayBeDone(cause)) connectionLosses += 1;
    if (connectionLosses === MAX_CONNECTION_LOSSES) throw repeatedConnectionLossError(request.root, cause);
  };
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const result = await tryToChange(session, request, onConflict);
    if (result) return result;
    await backOff(attempt);
  }
  throw new ZkdError('conflict', `Cannot change "${request.root}", because other processes keep changing it`, {
    details: { reason: 'bad-version', path: request.root },
  });
}

/** Makes one attempt to apply the changes. Returns undefined if they must be planned again. */
async function tryToChange(
  session: ZooKeeperSession,
  request: ChangeRequest,
  onConflict: (error: Error) => void,
): Promise<ChangeResult | undefined> {
  const { root, changes, collections = [], by } = request;
  const state = await readState(session, root);
  if (state.pending !== null) {
    await waitUntilWritten(session, root, state);
    return undefined;
  }
  const prepared = await readPlan(session, root, request);
  const hasNewCollections = collections.some(({ type }) => type !== null);
  if (needsRoot(prepared) || (hasNewCollections && !prepared.tree.hasRoot)) {
    await measureSteps(session, root, prepared.plan.steps);
    await ensureRoot(session, root);
    return undefined;
  }
  const recordConflict = (error: unknown): undefined => {
    if (!isWriteConflict(error)) throw error;
    onConflict(error as Error);
  };
  const types = await planTypes(session, request, { state, prepared }).catch(recordConflict);
  if (!types) return undefined;
  // The types come last, because they do not apply to znodes that are created after them.
  const steps = [...prepared.plan.steps, ...types.steps];
  const { capacity, isStaged } = await measureSteps(session, root, steps);
  await removeAbandonedChanges(session).catch(
    ignoreError('A later change can remove what other processes left behind'),
  );
  const changed = withTypeChanges(request, prepared.plan.changed, types.written);
  const untyped = types.skipped.length > 0 ? types.skipped.map(({ key }) => key) : undefined;
  if (steps.length === 0) return { changed, revision: state.revision, untyped };
  if (state.version === null) await ensureNode(session, ROOTS_PATH);
  const typedNames = namesOfUpdates(types.written);
  const change = {
    id: randomBytes(6).toString('hex'),
    keys: [...new Set([...changed.map(({ key }) => key), ...typedNames])],
    by,
    isStaged,
    changesTypes: types.steps.length > 0,
  };
  const keys = [...changes.map(({ key }) => key), ...typedNames];
  const decision = { root, state, change, keys };
  const committing = isStaged
    ? decideStaged(session, { ...decision, changes, prepared, typeSteps: types.steps, capacity })
    : commit(session, { ...decision, steps: await withChecks(session, steps, prepared.plan.checks) });
  const revision = await committing.catch(recordConflict);
  if (revision === undefined) return undefined;
  if (isStaged) await writeDecidedChange(session, root, { id: change.id, steps });
  return { changed, revision, untyped, typedCount: changed.length === 0 ? types.written.length : undefined };
}

/** Writes the change that this process has just decided. */
async function writeDecidedChange(
  session: ZooKeeperSession,
  root: string,
  { id, steps }: { readonly id: string; readonly steps: readonly TransactionStep[] },
): Promise<void> {
  try {
    const state = await readState(session, root);
    if (state.pending === id) await applyStaged(session, root, state, steps);
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    throw new ZkdError(
      error.code,
      `The change was committed, but not all of its znodes have been written yet: ${error.message}`,
      {
        cause: error,
        details: { ...error.details, outcome: 'decided' },
        suggestions: ['Run the same command again to write the rest', ...error.suggestions],
      },
    );
  }
}
