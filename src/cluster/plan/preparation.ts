/**
 * Plans the stages of `up` that come before all others. They end a network fault, save data that is only in memory, and
 * set aside data that members must not start with. The other stages are planned for the state after this preparation.
 */
import { describePartition, type Partition } from '../model/fault.js';
import { formatMemberIds } from '../model/members.js';
import { DATA_KINDS, VOLUME_KINDS } from '../model/names.js';
import type { ProgressCheck, UnsavedMember } from '../health/checks/check-progress.js';
import { volumeKey, type ObservedEnsemble } from '../observe/observe.js';
import type { Rebuild } from './plan-rebuild.js';
import { formatSetAside, planSetAside, type SetAsidePlan } from './plan-set-aside.js';
import { planReinstalledHost } from './replace-host.js';
import type { DataCheck } from './unusable-data.js';
import type { UpRequest } from './up-request.js';

export interface Preparation {
  /** The network partition to end. */
  readonly partition?: Partition | undefined;
  readonly rebuild?: Rebuild | undefined;
  readonly removals: readonly SetAsidePlan[];
  /** The members that write the data in their memory to disk first. This requires a quorum. */
  readonly unsaved?: readonly UnsavedMember[];
  /** Whether the ensemble has already started with less data, and the user accepts that. */
  readonly acceptsLoss?: boolean;
  /** How far the data of the running members has advanced. This value differs on every read. */
  readonly running?: ProgressCheck;
  /** The member whose host was reinstalled, and the record that places it there. */
  readonly reinstalledHost?: ReturnType<typeof planReinstalledHost>;
}

/** The findings about an existing ensemble. */
interface PreparationInput extends Pick<Preparation, 'partition' | 'rebuild'> {
  readonly data: DataCheck;
}

/** Decides which members have their files set aside, and which members first write the data in their memory to disk. */
export function buildPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  { partition, rebuild, data }: PreparationInput,
): Preparation {
  const unusable = rebuild ? rebuild.ids : data.emptied;
  const reinstalledHost = planReinstalledHost(request, observed);
  const affected = new Set(reinstalledHost ? [...unusable, reinstalledHost.id] : unusable);
  // Data that cannot be saved first is saved at the end.
  const savesFirst = data.hasQuorum && !rebuild && !data.acceptedLoss;
  return {
    partition,
    rebuild,
    removals: [...affected].flatMap((id) => planSetAside(observed, id) ?? []),
    reinstalledHost,
    unsaved: savesFirst ? data.running.unsaved.filter(({ id }) => !affected.has(id)) : [],
    acceptsLoss: data.acceptedLoss !== undefined,
    running: data.running,
  };
}

export const formatSaving = (unsaved: readonly UnsavedMember[]): string =>
  `write the data in the memory of ${formatMemberIds(unsaved.map(({ id }) => id))} to disk`;

/** Formats the stages as lines of the plan. Empty if there is nothing to do. */
export function formatPreparation({
  partition,
  removals,
  reinstalledHost,
  unsaved = [],
  acceptsLoss,
}: Preparation): string[] {
  return [
    ...(partition ? [`end the ${describePartition(partition)}`] : []),
    ...(acceptsLoss ? ['accept that the ensemble has lost data'] : []),
    ...(unsaved.length > 0 ? [formatSaving(unsaved)] : []),
    ...removals.map(formatSetAside),
    ...(reinstalledHost ? [`place member ${reinstalledHost.id} on the new host with the same name`] : []),
  ];
}

/**
 * Returns the state that the ensemble will have after the preparation. A network fault is kept in that state although
 * the preparation ends it. It tells the planner that the members' current health says nothing about their health
 * afterwards. Pure.
 */
export function stateAfter({ removals, reinstalledHost }: Preparation, observed: ObservedEnsemble): ObservedEnsemble {
  const stays = (id: number): boolean => removals.every((removal) => removal.id !== id);
  const released = removals.flatMap(({ id, host }) => {
    const kinds = host === undefined ? DATA_KINDS : VOLUME_KINDS;
    return kinds.map((kind) => volumeKey(id, kind));
  });
  return {
    ...observed,
    record: reinstalledHost?.record ?? observed.record,
    members: new Map([...observed.members].filter(([id]) => stays(id))),
    orphans: observed.orphans.filter(({ id }) => stays(id)),
    volumes: new Map([...observed.volumes].filter(([key]) => !released.includes(key))),
  };
}
