/** Decides which balancers belong to a project. It needs no ZooKeeper. */
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { findBalancers, findEnsembleBalancers, identityOf, type Balancer } from '../../balancer/index.js';
import { labelledService, locateServers } from '../../registry/index.js';
import type { Project } from '../project/index.js';
import type { ProjectZooKeeper } from '../zookeeper/index.js';

interface ProjectParts {
  readonly project: Project;
  readonly zookeeper: ProjectZooKeeper;
  readonly containers: readonly ContainerSummary[];
  /** The containers of the file's own ZooKeeper. */
  readonly servers: readonly ContainerSummary[];
  /** The networks that compose has created for the project. */
  readonly networks: readonly string[];
}

/** The project in a balancer's label decides. Only one that `lb up` has created has none. */
export async function findProjectBalancers(parts: ProjectParts, engine: Engine): Promise<Balancer[]> {
  const { project, zookeeper } = parts;
  const all = await findBalancers(engine);
  const own = all.filter(({ creation }) => creation.project === project.name);
  const candidates = zookeeper.kind === 'managed' ? await findEnsembleBalancers(engine, zookeeper.cluster) : all;
  const manual = candidates.filter(({ creation }) => creation.project === undefined);
  if (zookeeper.kind === 'managed') return [...own, ...manual];
  const results = await Promise.all(manual.map((balancer) => servesProject(balancer, own, parts, engine)));
  return [...own, ...manual.filter((_, index) => results[index])];
}

/** On a network that others use too, the file must describe the balancer, and `up` must not have created its own. */
async function servesProject(
  balancer: Balancer,
  own: readonly Balancer[],
  parts: ProjectParts,
  engine: Engine,
): Promise<boolean> {
  const { project, zookeeper, containers, networks: ownNetworks } = parts;
  const { service, network } = balancer.creation;
  const services = [...project.services, ...project.inactiveServices];
  const declaring = services.filter(({ registeredNames }) => registeredNames.includes(service));
  const replicas = containers.filter(({ labels }) => labelledService(labels) === service);
  if (ownNetworks.includes(network)) return declaring.length + replicas.length > 0;
  const isDescribed = declaring.some((each) => each.balancer && each.networks.includes(network));
  if (replicas.length === 0 || !isDescribed) return false;
  if (own.some(({ creation }) => creation.service === service)) return false;
  if (zookeeper.kind === 'service') return followsOwnServers(balancer, parts, engine);
  return !(await hasOtherReplicas(balancer, replicas, engine));
}

async function followsOwnServers({ creation }: Balancer, { servers }: ProjectParts, engine: Engine): Promise<boolean> {
  const { unmanaged } = await locateServers(engine, identityOf(creation.registry));
  return servers.some(({ name }) => unmanaged?.containers.includes(name));
}

async function hasOtherReplicas(
  { creation }: Balancer,
  replicas: readonly ContainerSummary[],
  engine: Engine,
): Promise<boolean> {
  const containers = await engine.listContainers({});
  const neighbours = containers.filter(({ networks }) => networks.some(({ name }) => name === creation.network));
  const others = neighbours.filter(({ id }) => !replicas.some((replica) => replica.id === id));
  return others.some(({ labels }) => labelledService(labels) === creation.service);
}
