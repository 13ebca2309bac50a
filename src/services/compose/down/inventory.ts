/** Finds what `down` removes. It needs no ZooKeeper. */
import {
  COMPOSE_LABEL,
  isAnonymousVolume,
  isOneOff,
  type ContainerSummary,
  type Engine,
} from '../../../engine/index.js';
import type { Project, ProjectService } from '../project/index.js';
import type { ProjectZooKeeper } from '../zookeeper/index.js';
import { findProjectBalancers } from './balancers.js';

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
  const [listed, volumes, networks] = await Promise.all([
    engine.listContainers(labels),
    engine.listVolumes({ labels }),
    engine.listNetworks({ labels }),
  ]);
  const containers = listed.filter((container) => !isOneOff(container.labels));
  const inFile = listAllServices(project).map(({ name }) => name);
  const serverServices = zookeeper.kind === 'service' ? zookeeper.services : [];
  const known = containers.filter((container) => inFile.includes(serviceOf(container)));
  const networkNames = networks.map(({ name }) => name);
  const servers = known.filter((container) => serverServices.includes(serviceOf(container)));
  const balancers = await findProjectBalancers(
    { project, zookeeper, containers, servers, networks: networkNames },
    engine,
  );
  return {
    balancers: balancers.map(({ container }) => container),
    applications: known.filter((container) => !serverServices.includes(serviceOf(container))),
    servers,
    orphans: containers.filter((container) => !known.includes(container)),
    volumes: volumes.map(({ name }) => name).sort(),
    networks: networkNames.sort(),
  };
}

/** Returns the paths of a server's anonymous volumes that can hold data. */
export const listAnonymousData = ({ volumes }: ContainerSummary): string[] =>
  Object.entries(volumes)
    .flatMap(([path, name]) => (isAnonymousVolume(name) && !NO_DATA.test(path) ? path : []))
    .sort();
