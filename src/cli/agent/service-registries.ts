/** Finds the registries of a managed ensemble in which its running services need an agent. */
import { findEnsembleOwner, mayBeInProjectOf } from '../../cluster/index.js';
import { COMPOSE_LABEL, isUp, type ContainerDetails, type ContainerSummary, type Engine } from '../../engine/index.js';
import { asBalancer, identityOf } from '../../services/balancer/index.js';
import {
  belongsElsewhere,
  DEFAULT_ROOT,
  labelledService,
  readOwner,
  RUN_LABEL,
  type RegistryIdentity,
} from '../../services/registry/index.js';

export interface ServiceRegistry {
  readonly root: string;
  readonly chroot: string | null;
}

/** Makes no request if the labels of `listed`, the containers from before the start, rule out any service. */
export async function findServiceRegistries(
  cluster: string,
  listed: readonly ContainerSummary[],
  engine: Engine,
): Promise<ServiceRegistry[]> {
  const ofProject = (await hasProjectServices(cluster, listed, engine)) ? [{ root: DEFAULT_ROOT, chroot: null }] : [];
  if (!listed.some((container) => mayBeServiceOf(container, cluster))) return ofProject;
  const { findEnsembleServices } = await import('../../services/deployment/index.js');
  const { replicas, balancers } = await findEnsembleServices(cluster, engine);
  const registries = listRegistries(replicas.filter(isUp), balancers.filter(isUp));
  return distinct([...ofProject, ...registries]);
}

/** Returns whether the compose project of the ensemble has a running container that names a service. */
async function hasProjectServices(
  cluster: string,
  listed: readonly ContainerSummary[],
  engine: Engine,
): Promise<boolean> {
  const candidates = listed.filter(
    (container) => isUp(container) && mayBeInProjectOf(container.labels, cluster) && labelledService(container.labels),
  );
  if (candidates.length === 0) return false;
  const owner = await findEnsembleOwner(engine, cluster);
  return candidates.some(({ labels }) => labels[COMPOSE_LABEL.project] === owner?.project);
}

export function listRegistries(
  replicas: readonly ContainerDetails[],
  balancers: readonly ContainerSummary[],
): ServiceRegistry[] {
  const followed = balancers.flatMap((container) => asBalancer(container)?.creation.registry ?? []);
  const owners = replicas.map((replica) => readOwner(replica));
  const registries = [
    ...owners.map(({ root, servers }) => toRegistry(root, servers)),
    ...followed.map((registry) => toRegistry(registry.root, identityOf(registry))),
  ];
  return distinct(registries);
}

const distinct = (registries: readonly ServiceRegistry[]): ServiceRegistry[] => [
  ...new Map(registries.map((registry) => [JSON.stringify(registry), registry])).values(),
];

const toRegistry = (root: string | undefined, { connect }: RegistryIdentity): ServiceRegistry => ({
  root: root ?? DEFAULT_ROOT,
  chroot: connect?.chroot ?? null,
});

function mayBeServiceOf(container: ContainerSummary, cluster: string): boolean {
  const balancer = asBalancer(container);
  if (balancer) return identityOf(balancer.creation.registry).cluster === cluster;
  return RUN_LABEL in container.labels && !belongsElsewhere(container, { cluster });
}
