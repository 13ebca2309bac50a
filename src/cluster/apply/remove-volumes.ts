/** Removes the volumes of some or all members. Only volumes with the ensemble's labels are removed. */
import type { Engine } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { VOLUME_KINDS } from '../model/names.js';
import { volumeKey, type ObservedEnsemble } from '../observe/observe.js';
import { removeVolumeAfterAccess } from '../observe/files/volume-access.js';
import { placementOf } from '../placement/placement-of.js';

/** Returns the names of the volumes to remove, and whether they include a data volume, and the last one. */
export function chooseVolumes(observed: ObservedEnsemble, ids: readonly number[] | undefined) {
  const { settingsVolumes, restore, leftovers, oldFiles } = observed;
  const memberVolumes = [...observed.volumes]
    .filter(([key]) => !ids || ids.includes(Number(key.split('/')[0])))
    .map(([, volume]) => volume);
  const isLast = memberVolumes.length === observed.volumes.size;
  const restoreMarks = restore && !restore.isFilled ? restore.volumes : [];
  // The volumes that store the settings are removed together with the last data volume.
  const labelVolumes = isLast ? [...settingsVolumes, ...restoreMarks] : [];
  const unassigned = ids ? [] : [...leftovers, ...oldFiles];
  const volumeNames = [...memberVolumes, ...unassigned, ...labelVolumes].map(({ name }) => name);
  const hasData = memberVolumes.length > 0;
  return { volumeNames: volumeNames.sort(), hasData, isLast: isLast && hasData };
}

/** Returns the volumes of the members whose first start has not happened. */
function listUnusedVolumes({ members, volumes }: ObservedEnsemble): string[] {
  const unstarted = [...members.values()].filter(({ container }) => container.state === 'created');
  return unstarted.flatMap(({ id }) => VOLUME_KINDS.flatMap((kind) => volumes.get(volumeKey(id, kind))?.name ?? []));
}

export async function removeVolumes(
  observed: ObservedEnsemble,
  ids: readonly number[] | undefined,
  engine: Engine,
): Promise<{ removed: string[]; failed: string[] }> {
  const { volumeNames, isLast } = chooseVolumes(observed, ids);
  const { record } = observed;
  // The secrets are removed first. After a kill, the same command needs the record in the volumes' labels to find them.
  if (record && isLast) await placementOf(engine, record.settings).removeSecrets?.(record);
  const unused = listUnusedVolumes(observed);
  const outcomes = await Promise.all(
    volumeNames.map((name) =>
      removeVolumeAfterAccess(engine, observed.name, name, { hasData: !unused.includes(name) }).then(
        () => ({ name, error: null }),
        (error: unknown) => ({ name, error: messageOf(error) }),
      ),
    ),
  );
  return {
    removed: outcomes
      .filter(({ error }) => error === null)
      .map(({ name }) => name)
      .sort(),
    failed: outcomes.filter(({ error }) => error !== null).map(({ name, error }) => `${name}: ${error}`),
  };
}
