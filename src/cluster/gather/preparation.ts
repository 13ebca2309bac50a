/** Checks the members' data for the stages of `up` that come before all others. */
import { activePartition } from '../observe/faults.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { buildPreparation, type Preparation } from '../plan/preparation.js';
import type { UpRequest } from '../plan/up-request.js';
import { planRebuild } from './rebuild.js';
import { checkMemberData } from './unusable-data.js';
import type { UpContext } from './up-context.js';

/** Plans the preparation without changing the ensemble. Rejects if it would be unsafe to set a member's files aside. */
export async function planPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<Preparation> {
  if (request.mode === 'run') return { removals: [] };
  const { dryRun, acceptDataLoss } = request;
  const rebuild = await planRebuild(request, observed, context);
  const partition = activePartition(observed);
  if (!observed.record) return { partition, removals: [] };
  const data = await checkMemberData(observed, context, { acceptDataLoss, mayCreate: !dryRun });
  return buildPreparation(request, observed, { partition, rebuild, data });
}
