/** Compares the containers of a service with the file. */
import { COMPOSE_LABEL, type ContainerDetails, type ContainerSummary, type Engine } from '../../../engine/index.js';
import type { DeploymentContext } from '../../deployment/index.js';
import { labelledService, listServices, type Marks } from '../../registry/index.js';
import { readVisibleMarks } from '../../serving/index.js';
import { findOutdatedReason, observeProject, type ObservedProject, type ProjectService } from '../project/index.js';
import type { ServiceRun } from './plan.js';

export interface ServiceState {
  /** All containers, by rising number. */
  readonly containers: readonly ContainerDetails[];
  /** Those whose definition or image differs from the file. */
  readonly outdated: readonly ContainerDetails[];
  /** Why the first of them is outdated. */
  readonly outdatedReason: string | undefined;
  readonly imageId: string | undefined;
  readonly marks: Marks;
}

export const numberOf = ({ labels }: ContainerSummary): number => Number(labels[COMPOSE_LABEL.number]);

export const isRegistered = (container: ContainerDetails): boolean => listServices(container).length > 0;

/** Returns the name under which the other commands take the lease of a container's service. */
export const leaseNameOf = (container: ContainerDetails): string | undefined =>
  labelledService(container.labels) ?? listServices(container).toSorted()[0];

/** Returns whether a container of the present definition is registered. */
export async function willBeRegistered(service: ProjectService, engine: Engine): Promise<boolean> {
  if (service.registeredNames.length > 0) return true;
  const image = await engine.findImage(service.image);
  return labelledService({ ...image?.labels, ...service.labels }) !== undefined;
}

export async function readState(
  service: ProjectService,
  observed: ObservedProject,
  context: DeploymentContext | undefined,
): Promise<ServiceState> {
  const containers = observed.containers.get(service.name) ?? [];
  const reasons = containers.map((container) => findOutdatedReason(service, container, observed));
  const hasMarks = context !== undefined && containers.some(isRegistered);
  return {
    containers,
    outdated: containers.filter((_, index) => reasons[index] !== undefined),
    outdatedReason: reasons.find((reason) => reason !== undefined),
    imageId: observed.imageIds.get(service.name),
    marks: hasMarks ? await readVisibleMarks(context) : new Set(),
  };
}

export async function observeService({ service, project, context }: ServiceRun): Promise<ServiceState> {
  return readState(service, await observeProject(project, context.engine), context);
}
