/**
 * Writes a change that was committed ("decided") but is still only staged to its znodes. The process that committed the
 * change does this, and so does any process that finds it unfinished. Concurrent writers are harmless: each transaction
 * requires that the change is still pending, and znodes modified since the commit are left unchanged.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasReason, mayBeDone, ZkdError } from '../../../errors.js';
import { joinPath, type TransactionStep, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { AclCache } from './acl-cache.js';
import {
  repeatedConnectionLossError,
  backOff,
  isWriteConflict,
  MAX_ATTEMPTS,
  MAX_CONNECTION_LOSSES,
  stateStep,
} from './commit.js';
import { preparePlan, readAcls } from './prepare.js';
import { isWritten, readStaged, removeStaged, type StagedRecord } from './staged.js';
import { CHANGERS_PATH, readState, statePath, type VersionedState } from './state.js';
import { countFitting, findCapacity } from './transaction-size.js';
import { recordPath } from './type-records.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { aboutCredentials } from '../../../runtime/text/suggestion.js';

/** The maximum size of a transaction. It is kept small, because other clients wait while it is executed. */
const MAX_TRANSACTION_BYTES = 256 * 1024;

/** How long to wait for the process that decided a change to write it. */
const WRITER_TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 20;

/**
 * Waits for another process to write the pending change of `state`. After a timeout, this process writes the change
 * itself. Waiting first keeps several processes from competing with the one that committed the change. Resolves when
 * the state should be read again. Rejects with `denied` if this session has no permission to finish the change and the
 * process that committed it is gone.
 */
export async function waitUntilWritten(session: ZooKeeperSession, root: string, state: VersionedState): Promise<void> {
  const deadline = performance.now() + WRITER_TIMEOUT_MS;
  const changer = joinPath(CHANGERS_PATH, state.pending ?? '');
  while (performance.now() < deadline && (await session.exists(changer))) {
    await sleep(POLL_INTERVAL_MS);
    if ((await readState(session, root)).zxid !== state.zxid) return;
  }
  try {
    await applyStaged(session, root, state);
  } catch (error) {
    if (!hasReason(error, 'no-auth') || !(await session.exists(changer))) throw error;
    logIgnoredError('The process that decided the change can still write it', error);
  }
}

/**
 * Writes the pending change of `state`, and resolves when this or another process has finished it. If this process has
 * just decided the change, it passes its `plannedSteps`, which are tried first.
 */
export async function applyStaged(
  session: ZooKeeperSession,
  root: string,
  state: VersionedState,
  plannedSteps?: readonly TransactionStep[],
): Promise<void> {
  const { pending } = state;
  if (pending === null) return;
  const isStillPending: TransactionStep = { kind: 'check', path: statePath(root), version: state.version ?? 0 };
  let connectionLosses = 0;
  for (let attempt = 1; ; attempt++) {
    try {
      const steps = attempt === 1 && plannedSteps ? plannedSteps : await planRemainingSteps(session, root, state);
      await writeSteps(session, steps, isStillPending);
      await session.transact([stateStep(root, state, { ...state, pending: null })]);
      break;
    } catch (error) {
      // After a conflict or a lost response, the state that is read below shows whether the change is finished.
      const isRetryable = isWriteConflict(error) || mayBeDone(error);
      if (!isRetryable || attempt === MAX_ATTEMPTS) throw error;
      if (mayBeDone(error)) connectionLosses += 1;
      if (connectionLosses === MAX_CONNECTION_LOSSES) throw repeatedConnectionLossError(root, error);
      await backOff(attempt);
    }
    if ((await readState(session, root)).zxid !== state.zxid) break;
  }
  await removeStaged(session, pending);
}

async function planRemainingSteps(
  session: ZooKeeperSession,
  root: string,
  state: VersionedState,
): Promise<readonly TransactionStep[]> {
  const { changes, records, denied } = await readStaged(session, state.pending ?? '');
  if (denied.length > 0) throw unreadableChangeError(root, state);
  const { plan } = await preparePlan(session, root, changes, (tree) => {
    const written = new Set(changes.filter((change) => isWritten(tree, change, state)).map(({ key }) => key));
    return { isWritten: ({ key }) => written.has(key) };
  });
  const recordSteps = await Promise.all(records.map((record) => planRecordSteps(session, root, record)));
  return [...plan.steps, ...recordSteps.flat()];
}

/** Writes a record even if it was written before, because it must be newer than the znodes of its keys. */
async function planRecordSteps(
  session: ZooKeeperSession,
  root: string,
  { name, data, source }: StagedRecord,
): Promise<TransactionStep[]> {
  const path = recordPath(root, name);
  const exists = Boolean(await session.exists(path));
  if (data === null) return exists ? [{ kind: 'delete', path }] : [];
  if (exists) return [{ kind: 'set', path, data }];
  const acls = await readAcls(new AclCache(session), [source]);
  return [{ kind: 'create', path, data, acl: acls.get(source) ?? [] }];
}

async function writeSteps(
  session: ZooKeeperSession,
  steps: readonly TransactionStep[],
  condition: TransactionStep,
): Promise<void> {
  const capacity = Math.min(MAX_TRANSACTION_BYTES, await findCapacity(session, steps));
  for (let offset = 0; offset < steps.length;) {
    const count = Math.max(1, countFitting(steps.slice(offset), session.chroot, capacity));
    await session.transact([condition, ...steps.slice(offset, offset + count)]);
    offset += count;
  }
}

function unreadableChangeError(root: string, { by, at }: VersionedState): ZkdError {
  return new ZkdError(
    'denied',
    `The last change of "${root}" is not finished, and you have no permission to read its values`,
    {
      details: { reason: 'no-auth', path: root, by, at },
      suggestions: [aboutCredentials('Pass the credentials used for that change with --auth-file or ZKD_AUTH')],
    },
  );
}
