/** Plans the start of a project's own ZooKeeper. zkd never recreates its servers, because only the user knows how. */
import type { ContainerDetails } from '../../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import {
  findOutdatedReason,
  type Compose,
  type ObservedProject,
  type Project,
  type ProjectService,
} from '../project/index.js';

export interface OwnServicePlan {
  /** The services that lack a running container. */
  readonly stopped: readonly string[];
  readonly warnings: readonly Suggestion[];
}

interface ProjectState {
  readonly project: Project;
  readonly compose: Compose;
  readonly observed: ObservedProject;
}

export function planOwnService(names: readonly string[], state: ProjectState): OwnServicePlan {
  const { project, observed } = state;
  const services = project.services.filter(({ name }) => names.includes(name));
  const containersOf = ({ name }: ProjectService): readonly ContainerDetails[] => observed.containers.get(name) ?? [];
  const isStopped = (service: ProjectService): boolean =>
    containersOf(service).filter((container) => container.state === 'running').length < service.replicas;
  const isOutdated = (service: ProjectService): boolean =>
    containersOf(service).some((container) => findOutdatedReason(service, container, observed) !== undefined);
  const outdated = services.filter(isOutdated).map(({ name }) => name);
  return {
    stopped: services.filter(isStopped).map(({ name }) => name),
    warnings: outdated.length > 0 ? describeRecreation(outdated, state) : [],
  };
}

function describeRecreation(services: readonly string[], { project, compose }: ProjectState): Suggestion[] {
  const wait = cmd`zkd cluster wait --docker ${`${project.name}/`}`;
  return [
    `The definition of ZooKeeper has changed (${services.join(', ')}), but zkd leaves its servers running. Recreate one server at a time`,
    ...services.flatMap((service) => [
      advice`Recreate ${service}: ${compose.suggest(['up', '--detach', '--no-deps', service])}`,
      advice`Wait until it serves: ${wait}`,
    ]),
  ];
}
