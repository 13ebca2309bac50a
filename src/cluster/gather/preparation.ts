/** Checks the members' data for the stages of `up` that come before all others. */
import { activePartition } from '../observe/faults.js';
import { noSuchEnsemble, type ObservedEnsemble } from '../observe/observe.js';
import { buildPreparation, prepareCopyFromMemory, type Preparation } from '../plan/preparation.js';
import type { UpRequest } from '../plan/up-request.js';
import { gatherRebuild, findDataInMemory } from './rebuild.js';
import { hasDataOnlyInMemory, prepareRecovery } from './recovery.js';
import { checkMemberData, explainDataLoss } from './unusable-data.js';
import type { ActionContext } from '../../action-context.js';
import { describeLockRisk } from '../plan/plan-rebuild.js';

/**
 * Gathers the preparation, which changes nothing yet. Rejects if it would be unsafe to set a member's files aside.
 * With `mayBeIdle`, the check of the files may be skipped. The caller must then plan again before any change.
 */
export async function gatherPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: ActionContext,
  { mayBeIdle = false, verifiesAll = false } = {},
): Promise<Preparation> {
  if (request.mode === 'run') return { removals: [] };
  const { dryRun, acceptDataLoss, fromMember, fromBranch, isRecoveryDue = false, timeoutMs } = request;
  const { record } = observed;
  const partition = activePartition(observed);
  if (!record) {
    if (fromMember !== undefined || request.rebuild?.length) throw noSuchEnsemble(observed.name);
    return { partition, removals: [] };
  }
  // Without `mayCreate`, a dry run misses the emptied volumes of a member that has no container.
  const options = { isThorough: acceptDataLoss, mayCreate: !dryRun || acceptDataLoss, mayBeIdle, verifiesAll };
  const data = await checkMemberData(observed, context, options);
  const isRequested = acceptDataLoss && (data.needsRecovery || isRecoveryDue || fromMember !== undefined);
  const inMemory = await findDataInMemory(request, data, context);
  if (inMemory) return buildPreparation(request, observed, { partition, data: inMemory });
  const rebuild = await gatherRebuild(request, observed, context, isRequested);
  if (data.needsRecovery && !acceptDataLoss) throw await explainDataLoss(data, context);
  const isRecovery = isRequested || (rebuild !== undefined && rebuild.sources === undefined);
  if (!isRecovery) {
    const warning = rebuild && describeLockRisk(observed.name, rebuild, data.progress);
    if (warning) context.observer.warn(warning);
    return buildPreparation(request, observed, { partition, rebuild, data });
  }
  const isSourceInMemory = fromMember === undefined || data.running.unsaved.some(({ id }) => id === fromMember);
  if (hasDataOnlyInMemory(data) && isSourceInMemory) return { ...prepareCopyFromMemory(request, data), partition };
  const choice = { command: 'up', fromMember, fromBranch, rebuild: request.rebuild, timeoutMs } as const;
  const recovery = await prepareRecovery(record, data, choice, context);
  return buildPreparation(request, observed, { partition, recovery, data });
}
