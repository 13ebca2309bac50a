/** Checks the members' data for the stages of `up` that come before all others. */
import { activeCut } from '../observe/faults.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { planRemoval } from '../plan/plan-removal.js';
import type { Preparation } from '../plan/preparation.js';
import { reinstalledHost } from '../plan/replace-host.js';
import type { UpRequest } from '../plan/up-request.js';
import { planRebuild } from './rebuild.js';
import { checkEmptied } from './unfit-data.js';
import type { UpContext } from './up-context.js';

/** Changes nothing of the ensemble. Throws if data must not be set aside. */
export async function planPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<Preparation> {
  if (request.mode === 'run') return { removals: [] };
  const { dryRun, acceptDataLoss } = request;
  const rebuild = await planRebuild(request, observed, context);
  const cut = activeCut(observed);
  if (!observed.record) return { cut, removals: [] };
  const data = await checkEmptied(observed, context, { acceptDataLoss, mayCreate: !dryRun });
  const unfit = rebuild ? rebuild.ids : data.emptied;
  const moved = reinstalledHost(request, observed);
  const affected = new Set(moved ? [...unfit, moved.id] : unfit);
  // Otherwise the data is saved at the end.
  const savesFirst = data.hasQuorum && !rebuild && !data.acceptedLoss;
  return {
    cut,
    rebuild,
    removals: [...affected].flatMap((id) => planRemoval(observed, id) ?? []),
    moved,
    unsaved: savesFirst ? data.running.unsaved.filter(({ id }) => !affected.has(id)) : [],
    acceptsLoss: data.acceptedLoss !== undefined,
    running: data.running,
  };
}
