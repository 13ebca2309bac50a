/** Reads the members' files, to find members that have lost data and members whose data is only in memory. */
import type { ActionContext } from '../../action-context.js';
import type { ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { checkProgress, checkProgressIfDue } from '../health/checks/check-progress.js';
import { gatherEvidence } from '../health/checks/evidence.js';
import { findEmptiedMembers } from '../health/checks/member-files.js';
import { viewMembers, viewMembersOnce } from '../health/view.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { dataLossError } from '../plan/data-loss.js';
import { evaluateData, type DataCheck } from '../plan/unusable-data.js';
import { topologyOf } from '../topology/topology-of.js';
import { takeStock } from './stock.js';

interface CheckOptions {
  /** Whether to count every member as lost that cannot come back, including those whose servers crash. */
  readonly isThorough?: boolean;
  /** See {@link findEmptiedMembers}. */
  readonly mayCreate?: boolean;
  /** Whether the command may turn out to change nothing. See {@link checkProgressIfDue}. */
  readonly mayBeIdle?: boolean;
  /** See {@link checkProgress}. */
  readonly verifiesAll?: boolean;
}

/** Compares the members' files with how far the data is recorded to have advanced. */
export async function checkMemberData(
  observed: ObservedEnsemble,
  { engine, probe, signal }: ActionContext,
  { isThorough = false, mayCreate = false, mayBeIdle = false, verifiesAll = false }: CheckOptions = {},
): Promise<DataCheck> {
  const readView = mayBeIdle ? viewMembersOnce : viewMembers;
  const probed = await readView(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const [view, running, emptied] = await Promise.all([
    isThorough ? gatherEvidence(engine, probed) : probed,
    mayBeIdle ? checkProgressIfDue(engine, probed) : checkProgress(engine, probed, { verifiesAll }),
    findEmptiedMembers(engine, probed, mayCreate),
  ]);
  return evaluateData({ view, running, emptied }, isThorough);
}

/** Creates the error for an ensemble that needs a recovery, with a list of what each member has left. */
export async function explainDataLoss(check: DataCheck, context: ActionContext): Promise<ZkdError> {
  const { record } = check.view.observed;
  // On a swarm, taking stock would start a server on each host.
  if (!record || !topologyOf(record.settings).hasFileAccess) return dataLossError(check, undefined);
  const view = await gatherEvidence(context.engine, check.view);
  const stock = await takeStock({ record, view, progress: check.running.progress, timeoutMs: 0 }, context).catch(
    ignoreError('The loss is reported even if the files cannot be read', { only: () => !context.signal.aborted }),
  );
  return dataLossError(check, stock);
}
