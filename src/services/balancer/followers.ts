/** Decides which balancers get their servers from the selected ZooKeeper. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { locateServers, ownershipOf, type RegistryIdentity } from '../registry/index.js';
import { describeRegistry, identityOf } from './model/settings.js';
import { asBalancer, newerBalancerError, type Balancer } from './observe.js';
import type { UpRequest } from './up-request.js';

async function follows(engine: Engine, { creation }: Balancer, selected: RegistryIdentity): Promise<boolean> {
  const followed = identityOf(creation.registry);
  if (ownershipOf(followed, selected) !== 'own') return false;
  if (ownershipOf({ ...followed, registryId: undefined }, selected) === 'own') return true;
  // Only the id speaks for it, and a copy of a ZooKeeper's data has the same id.
  return ownershipOf(await locateServers(engine, followed), selected) === 'own';
}

export async function selectFollowers(
  engine: Engine,
  balancers: readonly Balancer[],
  selected: RegistryIdentity,
): Promise<Balancer[]> {
  const results = await Promise.all(balancers.map((balancer) => follows(engine, balancer, selected)));
  return balancers.filter((_, index) => results[index]);
}

/** Returns the balancer in this container. Rejects with `conflict` unless it has this service and registry. */
export async function requireMatchingBalancer(
  engine: Engine,
  container: ContainerSummary,
  { service, registry }: UpRequest,
): Promise<Balancer> {
  const { name } = container;
  const conflict = (description: string, suggestions: readonly Suggestion[]): ZkdError =>
    new ZkdError('conflict', `Container "${name}" is ${description}`, {
      suggestions,
      details: { reason: 'name-taken', container: name },
    });
  const balancer = asBalancer(container);
  if (!balancer) throw newerBalancerError(container) ?? conflict('not a zkd balancer', ['--name NAME']);
  const { creation } = balancer;
  const selected = await locateServers(engine, identityOf(registry));
  const isOwn = await follows(engine, balancer, selected);
  const remedies = [
    '--name NAME',
    isOwn ? cmd`zkd lb rm ${name} --force` : 'If nobody needs that balancer, remove it with "zkd lb rm"',
  ];
  if (creation.service !== service) throw conflict(`the balancer of service "${creation.service}"`, remedies);
  if (!isOwn || creation.registry.root !== registry.root) {
    const location = `${describeRegistry(creation.registry)}, ${creation.registry.root}`;
    throw conflict(`a balancer of service "${service}" in another registry (${location})`, remedies);
  }
  return balancer;
}
