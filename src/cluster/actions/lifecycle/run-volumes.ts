/** Tracks the named volumes of the containers of a `cluster run`, which outlive the run. */
import type { ContainerSpec, Engine, VolumeMount } from '../../../engine/index.js';
import { DEPENDENT_LABEL } from '../../model/owner-labels.js';
import { ensembleNameOf } from './run-dependents.js';

/**
 * Passes the label of a temporary ensemble on to the named volumes that a container creates. A job's container is gone
 * when the run ends, so nothing else would lead to its volumes.
 */
export function withLabelledVolumes(spec: ContainerSpec): ContainerSpec {
  const ensemble = spec.labels?.[DEPENDENT_LABEL];
  if (ensemble === undefined || !spec.mounts) return spec;
  const labels = { [DEPENDENT_LABEL]: ensemble };
  const withLabel = (mount: VolumeMount): VolumeMount => (mount.volume === undefined ? mount : { ...mount, labels });
  return { ...spec, mounts: spec.mounts.map(withLabel) };
}

/**
 * Returns the volumes that the run has created, and those of earlier runs that its services have used. A volume that
 * the user has created is not a leftover.
 */
export async function findLeftVolumes(name: string, keptVolumes: readonly string[], engine: Engine): Promise<string[]> {
  const labelled = await engine.listVolumes({ labels: { [DEPENDENT_LABEL]: true } });
  const left = labelled.filter((volume) => ensembleNameOf(volume.labels) === name || keptVolumes.includes(volume.name));
  return left.map((volume) => volume.name).sort();
}
