/** Plans the start of a project's own ZooKeeper. zkd never recreates its servers, because only the user knows how. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import {
  findOutdatedReason,
  type Compose,
  type ObservedProject,
  type Project,
  type ProjectService,
} from '../project/index.js';
import { describeRecreation } from './recreation.js';

export interface OwnServicePlan {
  /** The services that lack a running container. */
  readonly stopped: readonly string[];
  /** The services whose containers differ from the file. */
  readonly outdated: readonly string[];
  readonly warnings: readonly Suggestion[];
}

interface ProjectState {
  readonly project: Project;
  readonly compose: Compose;
  readonly observed: ObservedProject;
  readonly engine: Engine;
}

export async function planOwnService(names: readonly string[], state: ProjectState): Promise<OwnServicePlan> {
  const { project, observed } = state;
  const services = project.services.filter(({ name }) => names.includes(name));
  const containersOf = ({ name }: ProjectService): readonly ContainerDetails[] => observed.containers.get(name) ?? [];
  const isStopped = (service: ProjectService): boolean =>
    containersOf(service).filter((container) => container.state === 'running').length < service.replicas;
  const isOutdated = (service: ProjectService): boolean =>
    containersOf(service).some((container) => findOutdatedReason(service, container, observed) !== undefined);
  const outdated = services.filter(isOutdated).map((service) => ({ service, containers: containersOf(service) }));
  return {
    stopped: services.filter(isStopped).map(({ name }) => name),
    outdated: outdated.map(({ service }) => service.name),
    warnings: outdated.length > 0 ? await describeRecreation(outdated, state) : [],
  };
}
