/** Finds the registries of a managed ensemble in which its running services need an agent. */
import { isUp, type ContainerDetails, type ContainerSummary, type Engine } from '../../engine/index.js';
import { asBalancer, identityOf } from '../../services/balancer/index.js';
import {
  belongsElsewhere,
  DEFAULT_ROOT,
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
  if (!listed.some((container) => mayBeServiceOf(container, cluster))) return [];
  const { findEnsembleServices } = await import('../../services/deployment/index.js');
  const { replicas, balancers } = await findEnsembleServices(cluster, engine);
  return listRegistries(replicas.filter(isUp), balancers.filter(isUp));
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
  return [...new Map(registries.map((registry) => [JSON.stringify(registry), registry])).values()];
}

const toRegistry = (root: string | undefined, { connect }: RegistryIdentity): ServiceRegistry => ({
  root: root ?? DEFAULT_ROOT,
  chroot: connect?.chroot ?? null,
});

function mayBeServiceOf(container: ContainerSummary, cluster: string): boolean {
  const balancer = asBalancer(container);
  if (balancer) return identityOf(balancer.creation.registry).cluster === cluster;
  return RUN_LABEL in container.labels && !belongsElsewhere(container, { cluster });
}
