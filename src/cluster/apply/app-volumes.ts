/** Determines what happens to the volumes of the containers of services when zkd removes them. */
import { isAnonymousVolume, type ContainerSummary, type Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { listPassedVolumes } from '../model/passed-volumes.js';

export interface VolumeOutcome {
  readonly keptVolumes: readonly string[];
  /** Present only with `--volumes`. */
  readonly removedVolumes?: readonly string[];
}

interface VolumeContext {
  readonly engine: Engine;
  readonly removesVolumes: boolean;
}

const volumesOf = (containers: readonly ContainerSummary[]): string[] =>
  [...new Set(containers.flatMap(({ volumes }) => Object.values(volumes)))].sort();

function divideVolumes(containers: readonly ContainerSummary[], isKept: (name: string) => boolean): VolumeOutcome {
  const volumes = volumesOf(containers);
  return { keptVolumes: volumes.filter(isKept), removedVolumes: volumes.filter((name) => !isKept(name)) };
}

/** Predicts the outcome. The engine keeps named volumes, and those that another container uses. */
export async function predictVolumes(
  containers: readonly ContainerSummary[],
  { engine, removesVolumes }: VolumeContext,
): Promise<VolumeOutcome> {
  if (!removesVolumes) return { keptVolumes: volumesOf(containers) };
  const all = await engine.listContainers({});
  const shared = volumesOf(all.filter((other) => !containers.some(({ id }) => id === other.id)));
  return divideVolumes(containers, (name) => !isAnonymousVolume(name) || shared.includes(name));
}

/** Removes the volumes that a rollout has passed on to a container, which must have been removed already. */
export async function removePassedVolumes(container: ContainerSummary, engine: Engine): Promise<void> {
  const ignoreInUse = ignoreError('Like the engine, zkd keeps a volume that another container uses', {
    only: (error) => hasReason(error, 'volume-in-use'),
  });
  for (const volume of listPassedVolumes(container)) await engine.removeVolume(volume).catch(ignoreInUse);
}

/** Reads the outcome after the removal, because the engine does not report a volume that it has kept. */
export async function checkVolumes(
  containers: readonly ContainerSummary[],
  { engine, removesVolumes }: VolumeContext,
): Promise<VolumeOutcome> {
  if (!removesVolumes) return { keptVolumes: volumesOf(containers) };
  const existing = await engine.listVolumes({});
  return divideVolumes(containers, (name) => existing.some((volume) => volume.name === name));
}
