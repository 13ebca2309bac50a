/** Accesses the files in volumes that no member's container uses, through a temporary container. */
import type { ContainerSpec, ContainerSummary, Engine, VolumeMount, VolumeSummary } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { runThenCleanUp } from '../../../runtime/rollback.js';
import { LABEL, RECREATED_LABEL, TEMPORARY_LABEL, filesContainerName } from '../../model/names.js';
import type { EnsembleRecord } from '../../model/record.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { waitUntil } from '../../../runtime/async/retry-until.js';
import {
  evictTemporaryContainers,
  removeAbandonedContainers,
  withRandomSuffix,
  withTemporaryContainer,
  type TemporarySpec,
} from '../temporary-containers.js';

/** A member's folders, such as /data, are below `root` in the container. */
export interface MemberFolders {
  readonly container: string;
  readonly root: string;
}

const ACCESS_WAIT_OPTIONS = { timeoutMs: 10_000, intervalMs: 50 };

const namePrefix = (cluster: string): string => `zkd-${cluster}.volumes-`;
export const newAccessName = (cluster: string): string => withRandomSuffix(namePrefix(cluster));
const isAccessContainer = (cluster: string, { name }: ContainerSummary): boolean =>
  name.startsWith(namePrefix(cluster));
export const rootOfMember = (id: number): string => `/member-${id}`;
const rootOf = ({ labels }: VolumeSummary): string => rootOfMember(Number(labels[LABEL.member]));

/**
 * Calls `work` with the folders of each member. If the engine has no image from which to create a container, returns
 * undefined without calling `work`.
 */
export async function withVolumeAccess<T>(
  engine: Engine,
  record: EnsembleRecord,
  volumes: readonly VolumeSummary[],
  work: (members: readonly MemberFolders[]) => Promise<T>,
): Promise<T | undefined> {
  // Any image works. The image of an outdated record may have been pruned.
  const image = (await engine.findImage(record.image.id)) ?? (await engine.listImages({}))[0];
  if (!image) return undefined;
  const mounts = (container: string): VolumeMount[] =>
    volumes.map((volume) => ({
      volume: volume.name,
      target: `${rootOf(volume)}/${volume.labels[LABEL.volume]}`,
      // If a volume has just been removed, mounting it makes the engine create it again. These labels let zkd find and
      // remove such a volume.
      labels: { ...volume.labels, [RECREATED_LABEL]: container },
      noCopy: true,
    }));
  return withAccessContainer(engine, { cluster: record.cluster, image: image.id, mounts }, (container) =>
    work(Array.from(new Set(volumes.map(rootOf)), (root): MemberFolders => ({ container, root }))),
  );
}

interface AccessRequest {
  readonly cluster: string;
  readonly image: TemporarySpec['image'];
  /** Returns the mounts for the container with this name. */
  readonly mounts: (container: string) => readonly VolumeMount[];
  /** The container's process, if `work` is going to start it. */
  readonly process?: Pick<ContainerSpec, 'entrypoint' | 'command' | 'user' | 'dropAllCapabilities' | 'noNewPrivileges'>;
}

/** Calls `work` with the id of a container that has the mounts, and has not been started. */
export async function withAccessContainer<T>(
  engine: Engine,
  { cluster, image, mounts, process }: AccessRequest,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const name = newAccessName(cluster);
  const spec = { cluster, name, image, command: ['true'], ...process, mounts: mounts(name) };
  return runThenCleanUp(() => withTemporaryContainer(engine, spec, work), {
    description: `remove the volumes that container ${name} has created`,
    run: () => removeRecreatedVolumes(engine, cluster, name),
  });
}

async function removeRecreatedVolumes(engine: Engine, cluster: string, container: string): Promise<void> {
  const recreated = await engine.listVolumes({ labels: { [RECREATED_LABEL]: container } });
  // The removal fails if a member has started to use the volume in the meantime.
  const removals = recreated.map((volume) => removeVolumeAfterAccess(engine, cluster, volume.name));
  await Promise.all(
    removals.map((removal) => removal.catch(ignoreError('The volume is kept, because a member may be using it'))),
  );
}

/** Rejects if another zkd process or a prune has removed the temporary container, which makes files appear missing. */
export async function requireAccessContainer(engine: Engine, cluster: string, container: string): Promise<void> {
  if (await engine.findContainer(container)) return;
  throw new ZkdError(
    'conflict',
    `The temporary container for reading the settings of ensemble "${cluster}" was removed by another process`,
    {
      suggestions: ['Run the same command again'],
      details: { cluster, reason: 'claimed' },
    },
  );
}

/**
 * Removes a volume. If another zkd process, such as `status --watch`, is reading the volume, waits until that process
 * has finished reading.
 */
export async function removeVolumeAfterAccess(
  engine: Engine,
  cluster: string,
  volume: string,
  options?: { readonly hasData: boolean },
): Promise<void> {
  try {
    await engine.removeVolume(volume, options);
  } catch (error) {
    if (!hasReason(error, 'volume-in-use')) throw error;
    await waitForReaders(engine, cluster, volume);
    await engine.removeVolume(volume, options);
  }
}

async function waitForReaders(engine: Engine, cluster: string, volume: string): Promise<void> {
  const isReader = (container: ContainerSummary): boolean =>
    isAccessContainer(cluster, container) && mountsAny(container, [volume]);
  const hasNoReaders = async (): Promise<boolean> => {
    const containers = await engine.listContainers({ [TEMPORARY_LABEL]: cluster });
    return !containers.some(isReader);
  };
  await removeAbandonedContainers(engine, { cluster });
  if (await waitUntil(hasNoReaders, ACCESS_WAIT_OPTIONS)) return;
  await removeAbandonedContainers(engine, { cluster, isBlocking: isReader });
}

const mountsAny = (container: ContainerSummary, volumes: readonly string[]): boolean =>
  Object.values(container.volumes).some((volume) => volumes.includes(volume));

/**
 * Removes the temporary containers that would block the deletion of these volumes. A container that reads the source of
 * a restore stays, so that the source cannot be deleted.
 */
export function evictFromVolumes(engine: Engine, cluster: string, volumes: readonly string[]): Promise<void> {
  return evictTemporaryContainers(engine, cluster, (container) => {
    const isForMembers = container.name === filesContainerName(cluster) || isAccessContainer(cluster, container);
    return isForMembers && mountsAny(container, volumes);
  });
}

/** Frees the name of the files container, unless the process that holds it is certainly running. */
export const removeAbandonedFilesContainer = (engine: Engine, cluster: string): Promise<void> =>
  removeAbandonedContainers(engine, { cluster, isBlocking: ({ name }) => name === filesContainerName(cluster) });
