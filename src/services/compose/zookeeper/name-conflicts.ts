/** Keeps a project from registering its containers under the name of somebody else's service. */
import { COMPOSE_LABEL, type ContainerSummary, type Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { Balancer } from '../../balancer/index.js';
import { labelledService, listRegistrations, viewEngine } from '../../registry/index.js';
import type { Project } from '../project/index.js';

interface RegistryAccess {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
  readonly root: string;
}

/** Rejects with `conflict` if a container on this engine that is not the project's has one of its names. */
export async function rejectTakenNames(project: Project, { engine, session, root }: RegistryAccess): Promise<void> {
  const names = new Set(project.services.flatMap(({ registeredNames }) => registeredNames));
  if (names.size === 0) return;
  const viewing = viewEngine(engine);
  const reading = Array.from(names, (service) => listRegistrations(session, { root, service }, viewing));
  const [{ containers }, listings] = await Promise.all([viewing, Promise.all(reading)]);
  for (const { service, container } of listings.flatMap(({ registrations }) => registrations)) {
    const holder = containers.find(({ id }) => id === container?.id);
    if (holder && ownerOf(holder) !== project.name) throw takenNameError(service, holder, project);
  }
}

/** Rejects with `conflict` if a balancer of `lb up` has replicas outside any project, even if they are stopped. */
export async function rejectTakenBalancer({ name, creation }: Balancer, engine: Engine): Promise<void> {
  const { service, network } = creation;
  const containers = await engine.listContainers({});
  const neighbours = containers.filter(({ networks }) => networks.some((each) => each.name === network));
  const replica = neighbours.find((each) => ownerOf(each) === undefined && labelledService(each.labels) === service);
  if (!replica) return;
  throw new ZkdError(
    'conflict',
    `Balancer ${name} belongs to container ${replica.name}, which is not part of the project`,
    {
      suggestions: ['Change the label zkd.service, or remove that container'],
      details: { service, container: replica.name },
    },
  );
}

/** An image that compose has built passes the project's label on to any container, but not that of the hash. */
const ownerOf = ({ labels }: ContainerSummary): string | undefined =>
  COMPOSE_LABEL.hash in labels ? labels[COMPOSE_LABEL.project] : undefined;

function takenNameError(service: string, holder: ContainerSummary, project: Project): ZkdError {
  const owner = ownerOf(holder);
  const message =
    owner === undefined
      ? `The service "${service}" is already registered by container ${holder.name}, which is not part of the project`
      : `Compose project "${owner}" has already registered the service "${service}"`;
  const alternative = project.cluster ? '' : ', or give the project its own ensemble with x-zkd.cluster';
  return new ZkdError('conflict', message, {
    suggestions: [
      `Change the label zkd.service${alternative}`,
      ...(owner === undefined ? ['If the project replaces that container, remove the container first'] : []),
    ],
    details: { service, container: holder.name },
  });
}
