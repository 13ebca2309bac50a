/** Decides whether compose would recreate a container. Pure. */
import { COMPOSE_LABEL, type ContainerDetails } from '../../../engine/index.js';
import { compare } from '../../../runtime/compare.js';
import type { ObservedProject, ProjectService } from './project.js';

/** Returns a clause about the service, such as "its image has changed", or undefined if the container is current. */
export function findOutdatedReason(
  service: ProjectService,
  container: ContainerDetails,
  observed: ObservedProject,
): string | undefined {
  if (container.labels[COMPOSE_LABEL.hash] !== expectedHash(service, observed))
    return service.sharing
      ? 'its definition, or a container that it shares with, has changed'
      : 'its definition has changed';
  const imageId = observed.imageIds.get(service.name);
  if (imageId !== undefined && imageId !== container.imageId) return 'its image has changed';
  const shared = service.sharing?.services.find((other) => isOutdated(other, observed));
  if (shared) return `it shares the container of "${shared.name}", which has changed`;
  return findMissingResource(service, container);
}

function isOutdated(service: ProjectService, observed: ObservedProject): boolean {
  const containers = observed.containers.get(service.name) ?? [];
  return containers.some((container) => findOutdatedReason(service, container, observed) !== undefined);
}

function expectedHash({ hash, sharing }: ProjectService, observed: ObservedProject): string {
  if (!sharing) return hash;
  const containerIds = sharing.services.map(({ name }) => {
    // Compose takes the first container by name, not by number.
    const [first] = (observed.containers.get(name) ?? []).toSorted((a, b) => compare(a.name, b.name));
    return [name, first?.id ?? ''] as const;
  });
  return sharing.hashWith(new Map(containerIds));
}

/** The hash covers only the keys of volumes and networks, so it stays the same if one gets another name. */
function findMissingResource({ mounts, networks }: ProjectService, container: ContainerDetails): string | undefined {
  const mounted = Object.values(container.volumes);
  const volumes = mounts.flatMap(({ type, source }) => (type === 'volume' ? (source ?? []) : []));
  const volume = volumes.find((name) => !mounted.includes(name));
  if (volume !== undefined) return `it does not have the volume "${volume}"`;
  const network = networks.find((desired) => !container.networks.some(({ name, id }) => [name, id].includes(desired)));
  return network === undefined ? undefined : `it is not on the network "${network}"`;
}
