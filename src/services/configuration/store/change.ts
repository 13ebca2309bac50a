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
import type { ChangedKey, KeyChange } from './plan.js';
import { ensureNode, ensureRoot, needsRoot } from './prepare.js';
import { removeAbandonedChanges } from './staged.js';
import { readState, ROOTS_PATH } from './state.js';
import { waitUntilWritten, applyStaged } from './apply-staged.js';
import { withChecks } from './transaction-size.js';
import { checkSizes, validatePlan } from './validate.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface ChangeRequest {
  readonly root: string;
  /** The changes, with at most one for each key. */
  readonly changes: readonly KeyChange[];
  /** The author of the change, which is shown to other users. */
  readonly by: string;
}

export interface ChangeResult {
  /** The keys that were not up to date, in the order of the request. */
  readonly changed: readonly ChangedKey[];
  /** Revision of the configuration after the change. */
  readonly revision: number;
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
  { root, changes, by }: ChangeRequest,
  onConflict: (error: Error) => void,
): Promise<ChangeResult | undefined> {
  const state = await readState(session, root);
  if (state.pending !== null) {
    await waitUntilWritten(session, root, state);
    return undefined;
  }
  const validated = await validatePlan(session, root, changes);
  await removeAbandonedChanges(session).catch(
    ignoreError('A later change can remove what other processes left behind'),
  );
  const { prepared, capacity, isStaged } = validated;
  if (needsRoot(prepared)) {
    await ensureRoot(session, root);
    return undefined;
  }
  const { changed, steps, checks } = prepared.plan;
  if (changed.length === 0) return { changed, revision: state.revision };
  if (state.version === null) await ensureNode(session, ROOTS_PATH);
  const change = { id: randomBytes(6).toString('hex'), keys: changed.map(({ key }) => key), by, isStaged };
  const keys = changes.map(({ key }) => key);
  const committing = isStaged
    ? decideStaged(session, { root, state, change, keys, changes, prepared, capacity })
    : commit(session, { root, state, change, keys, steps: await withChecks(session, steps, checks) });
  const revision = await committing.catch((error: unknown) => {
    if (!isWriteConflict(error)) throw error;
    onConflict(error as Error);
  });
  if (revision === undefined) return undefined;
  if (isStaged) await writeDecidedChange(session, root, { id: change.id, steps });
  return { changed, revision };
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
