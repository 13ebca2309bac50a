/** Finds what `down` removes. It needs no ZooKeeper. */
import {
  COMPOSE_LABEL,
  isAnonymousVolume,
  isOneOff,
  type ContainerSummary,
  type Engine,
} from '../../../engine/index.js';
import { findBalancers, findEnsembleBalancers, type Balancer } from '../../balancer/index.js';
import { labelledService } from '../../registry/index.js';
import type { Project, ProjectService } from '../project/index.js';
import type { ProjectZooKeeper } from '../zookeeper/index.js';

export interface Inventory {
  readonly balancers: readonly ContainerSummary[];
  /** The containers of the file's services, in any profile, apart from its ZooKeeper. */
  readonly applications: readonly ContainerSummary[];
  /** The containers of the file's own ZooKeeper. */
  readonly servers: readonly ContainerSummary[];
  /** The containers of the services that have left the file. */
  readonly orphans: readonly ContainerSummary[];
  /** The project's named volumes and networks. */
  readonly volumes: readonly string[];
  readonly networks: readonly string[];
}

/** The volumes that images declare for other things than data. */
const NO_DATA = /^\/logs$|\/(?:conf|secrets)$/;

export const serviceOf = ({ labels }: ContainerSummary): string => labels[COMPOSE_LABEL.service] ?? '';

const listAllServices = (project: Project): ProjectService[] => [...project.services, ...project.inactiveServices];

export async function takeInventory(project: Project, zookeeper: ProjectZooKeeper, engine: Engine): Promise<Inventory> {
  const labels = { [COMPOSE_LABEL.project]: project.name };
  const [listed, volumes, networks, balancers] = await Promise.all([
    engine.listContainers(labels),
    engine.listVolumes({ labels }),
    engine.listNetworks({ labels }),
    zookeeper.kind === 'managed' ? findEnsembleBalancers(engine, zookeeper.cluster) : findBalancers(engine),
  ]);
  const containers = listed.filter((container) => !isOneOff(container.labels));
  const inFile = listAllServices(project).map(({ name }) => name);
  const serverServices = zookeeper.kind === 'service' ? zookeeper.services : [];
  const known = containers.filter((container) => inFile.includes(serviceOf(container)));
  const networkNames = networks.map(({ name }) => name);
  const isOwn = (balancer: Balancer): boolean =>
    zookeeper.kind === 'managed' || servesProject(balancer, project, containers, networkNames);
  return {
    balancers: balancers.filter(isOwn).map(({ container }) => container),
    applications: known.filter((container) => !serverServices.includes(serviceOf(container))),
    servers: known.filter((container) => serverServices.includes(serviceOf(container))),
    orphans: containers.filter((container) => !known.includes(container)),
    volumes: volumes.map(({ name }) => name).sort(),
    networks: networkNames.sort(),
  };
}

/** Another project may have a service of that name, so the balancer must be on this one's network or serve it now. */
function servesProject(
  { creation }: Balancer,
  project: Project,
  containers: readonly ContainerSummary[],
  ownNetworks: readonly string[],
): boolean {
  const { service, network } = creation;
  const declaring = listAllServices(project).filter(({ registeredNames }) => registeredNames.includes(service));
  const replicas = containers.filter(({ labels }) => labelledService(labels) === service);
  if (ownNetworks.includes(network)) return declaring.length + replicas.length > 0;
  return replicas.length > 0 && declaring.some(({ balancer, networks }) => balancer && networks.includes(network));
}

/** Returns the paths of a server's anonymous volumes that can hold data. */
export const listAnonymousData = ({ volumes }: ContainerSummary): string[] =>
  Object.entries(volumes).flatMap(([path, name]) => (isAnonymousVolume(name) && !NO_DATA.test(path) ? path : []));
