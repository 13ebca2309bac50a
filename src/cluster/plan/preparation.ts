/**
 * Plans the stages of `up` that come before all others: it ends a fault of the network, and sets data aside that
 * members must not start with. The other stages are planned for the state that these will leave.
 */
import { nameCut, type Cut } from '../model/fault.js';
import { DATA_KINDS, VOLUME_KINDS } from '../model/names.js';
import { activeCut } from '../observe/faults.js';
import { volumeKey, type ObservedEnsemble } from '../observe/observe.js';
import { planRebuild, type Rebuild } from './plan-rebuild.js';
import { formatRemoval, planRemoval, type Removal } from './plan-removal.js';
import { reinstalledHost } from './replace-host.js';
import { checkEmptied } from './unfit-data.js';
import type { UpContext, UpRequest } from './up-request.js';

export interface Preparation {
  /** The fault that is ended. */
  readonly cut?: Cut | undefined;
  readonly rebuild?: Rebuild | undefined;
  readonly removals: readonly Removal[];
  /** The member whose host was installed again, and the record that places it there. */
  readonly moved?: ReturnType<typeof reinstalledHost>;
}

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
  const unfit = rebuild ? rebuild.ids : await checkEmptied(observed, context, { acceptDataLoss, mayCreate: !dryRun });
  const moved = reinstalledHost(request, observed);
  const affected = new Set(moved ? [...unfit, moved.id] : unfit);
  return { cut, rebuild, removals: [...affected].flatMap((id) => planRemoval(observed, id) ?? []), moved };
}

/** Formats the stages as lines of the plan. Empty if there is nothing to do. */
export function formatPreparation({ cut, removals, moved }: Preparation): string[] {
  return [
    ...(cut ? [`end the ${nameCut(cut)}`] : []),
    ...removals.map(formatRemoval),
    ...(moved ? [`place member ${moved.id} on the new host of the same name`] : []),
  ];
}

/**
 * Returns the state that the preparation will leave. A fault stays in it, as the sign that the members' present health
 * says nothing about their health afterwards. Pure.
 */
export function stateAfter({ removals, moved }: Preparation, observed: ObservedEnsemble): ObservedEnsemble {
  const stays = (id: number): boolean => removals.every((removal) => removal.id !== id);
  const released = removals.flatMap(({ id, host }) => {
    const kinds = host === undefined ? DATA_KINDS : VOLUME_KINDS;
    return kinds.map((kind) => volumeKey(id, kind));
  });
  return {
    ...observed,
    record: moved?.record ?? observed.record,
    members: new Map([...observed.members].filter(([id]) => stays(id))),
    orphans: observed.orphans.filter(({ id }) => stays(id)),
    volumes: new Map([...observed.volumes].filter(([key]) => !released.includes(key))),
  };
}
