/** Workarounds for what podman's Docker-compatible API omits, or silently does differently. */
import { createHash } from 'node:crypto';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import type { DockerClient } from './client.js';
import { toContainerDetails } from './containers.js';
import { isApiError, ignoreApiError } from './errors.js';
import { formatFilters } from './resources.js';
import type { ContainerHealth, ContainerSpec, ContainerSummary, LabelFilter, VolumeSummary } from '../engine.js';

/** The error message for a call that this version of podman does not support. */
export const UNSUPPORTED_CALL = /^(?:not found$|podman does not support)/i;

/** The domain of the containers' names. Podman forwards no lookup below it to another name server. */
export const PODMAN_DOMAIN = 'dns.podman';

const HEALTH_FILTER = { health: ['healthy', 'unhealthy', 'starting'] };
const CONCURRENT_INSPECTIONS = 8;

/** Creates the volumes of a container, and returns the specification to create it with. */
export async function prepareContainer(docker: DockerClient, spec: ContainerSpec): Promise<ContainerSpec> {
  const { deferredRestart } = spec;
  const [canSetLater] = await Promise.all([
    deferredRestart === undefined || canSetRestartPolicy(docker),
    createLabelledVolumes(docker, spec),
  ]);
  // Podman versions that cannot change the policy later restart a container only if it has run before. So it is safe to
  // set the policy at creation.
  return deferredRestart === undefined || canSetLater ? spec : { ...spec, restart: deferredRestart };
}

/** Whether podman has the update call, which was added in 5.1. The probe uses a name that no container can have. */
async function canSetRestartPolicy(docker: DockerClient): Promise<boolean> {
  try {
    await ignoreApiError(docker.getContainer('-').update({}), /no such container/i);
    return true;
  } catch (error) {
    if (isApiError(error, UNSUPPORTED_CALL)) return false;
    throw error;
  }
}

/**
 * Creates the named volumes of a container in advance, because podman ignores the labels of volumes that it creates
 * together with a container.
 */
async function createLabelledVolumes(docker: DockerClient, { mounts = [], user }: ContainerSpec): Promise<void> {
  const [uid, gid] = /^(\d+):(\d+)$/.exec(user ?? '')?.slice(1) ?? [];
  const options = uid === undefined ? {} : { DriverOpts: { o: `uid=${uid},gid=${gid}` } };
  await Promise.all(
    mounts.map(async ({ volume, labels }) => {
      if (volume !== undefined) await docker.createVolume({ Name: volume, Labels: labels, ...options });
    }),
  );
}

/**
 * Whether a volume has all these labels. This check is needed because podman 4.3 also lists volumes that match only one
 * label of a filter.
 */
export function hasLabels({ labels }: VolumeSummary, filter: LabelFilter = {}): boolean {
  return Object.entries(filter).every(([key, value]) => (value === true ? key in labels : labels[key] === value));
}

/**
 * Adds the health to the containers that podman has listed for these labels. Only an inspection has it, but a filter
 * finds the containers that have a health check.
 */
export async function withHealth(
  docker: DockerClient,
  containers: ContainerSummary[],
  labels: LabelFilter,
): Promise<ContainerSummary[]> {
  const unknown = containers.filter(({ state, health }) => state === 'running' && health === null);
  if (unknown.length === 0) return containers;
  const listed = await docker.listContainers({ filters: formatFilters(labels, HEALTH_FILTER) });
  const checked = unknown.filter(({ id }) => listed.some(({ Id }) => Id === id));
  const healthById = new Map<string, ContainerHealth | null>();
  await forEachConcurrently(checked, CONCURRENT_INSPECTIONS, async ({ id }) => {
    const inspected = await ignoreApiError(docker.getContainer(id).inspect(), /no such container/i);
    if (inspected) healthById.set(id, toContainerDetails(inspected).health);
  });
  return containers.map((container) => ({ ...container, health: healthById.get(container.id) ?? container.health }));
}

/**
 * Lists a container's mount points. If an archive is unpacked in a parent folder of a mount point, podman does not
 * write the files into the mounted volume.
 */
export async function listMountPoints(docker: DockerClient, containerId: string): Promise<string[]> {
  type ContainerMounts = { Mounts?: { Destination: string }[] | null };
  const { Mounts } = (await docker.getContainer(containerId).inspect()) as ContainerMounts;
  return (Mounts ?? []).map(({ Destination }) => Destination);
}

/** Derives a stable engine ID, because podman reports a different one in each response. */
export const stableEngineId = (host: string, storage: string): string =>
  createHash('sha256').update(`${host}\n${storage}`).digest('hex').slice(0, 32);
