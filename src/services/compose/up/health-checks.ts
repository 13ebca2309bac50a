/** Rejects a `service_healthy` that could never be met. Pure. */
import type { ContainerDetails, ImageSummary } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { effectiveHealth } from '../../registry/index.js';
import type { ObservedProject, Project, ProjectService } from '../project/index.js';

/** Lists the services that another one needs to be healthy. */
export function listAwaitedServices({ services }: Pick<Project, 'services'>): ProjectService[] {
  const dependencies = services.flatMap((service) => service.dependencies);
  const awaited = dependencies.filter(({ condition, isRequired }) => condition === 'service_healthy' && isRequired);
  return services.filter(({ name, replicas }) => replicas > 0 && awaited.some(({ service }) => service === name));
}

/** `images` has those that the containers will get, by name. Without its image, only the file counts for a service. */
export function rejectUncheckedDependencies(
  project: Pick<Project, 'services'>,
  images: ReadonlyMap<string, ImageSummary | undefined>,
): void {
  for (const service of listAwaitedServices(project)) {
    const image = images.get(service.image);
    const isIgnored = effectiveHealth({ health: 'healthy', labels: { ...image?.labels, ...service.labels } }) === null;
    if (isIgnored || (service.hasHealthCheck ?? image?.hasHealthCheck) === false)
      throw noHealthCheckError(service.name);
  }
}

/** Checks the containers of the file's own ZooKeeper servers, which keep running even if the file has changed. */
export function rejectUncheckedServers(
  project: Pick<Project, 'services'>,
  servers: readonly string[],
  { containers }: Pick<ObservedProject, 'containers'>,
): void {
  for (const { name } of listAwaitedServices(project)) {
    if (!servers.includes(name) || !containers.get(name)?.some(runsUnchecked)) continue;
    throw noHealthCheckError(name).with({
      suggestions: [`Recreate the containers of "${name}", which were created without the file's health check`],
    });
  }
}

export const runsUnchecked = (container: ContainerDetails): boolean =>
  container.state === 'running' && effectiveHealth(container) === null;

export const noHealthCheckError = (service: string): ZkdError =>
  new ZkdError('usage', `Service "${service}" has no health check, which service_healthy requires`, {
    details: { service },
  });
