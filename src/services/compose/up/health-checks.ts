/** Rejects a `service_healthy` that could never be met. Pure. */
import type { ImageSummary } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { effectiveHealth } from '../../registry/index.js';
import type { Project, ProjectService } from '../project/index.js';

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

export const noHealthCheckError = (service: string): ZkdError =>
  new ZkdError('usage', `Service "${service}" has no health check, which service_healthy requires`, {
    details: { service },
  });
