/**
 * Determines how zkd reaches an ensemble's members. Pure. The first match applies (ADR 10):
 * - zkd runs in a container on the ensemble's network: by the members' own names.
 * - The engine is local: at the published address.
 * - The engine is remote (tcp or ssh): at the engine's host.
 * On a swarm each member is published at the address of its own host.
 */
import type { ContainerDetails } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { internalPortOf, type MemberSource, type DesiredMember } from '../model/members.js';
import { networkName } from '../model/names.js';
import type { Settings } from '../model/settings.js';
import {
  attachedNetworks,
  findGateway,
  type ClientLocation,
  type PublishedEndpoint,
  type Reachability,
} from '../topology/client-location.js';
import { topologyOf } from '../topology/topology-of.js';

/** Returns the network and address of an ensemble with these settings. */
export const publishedEndpointOf = (
  name: string,
  { network, bind, swarm }: Pick<Settings, 'network' | 'bind' | 'swarm'>,
): PublishedEndpoint => ({
  network: network ?? networkName(name),
  bind,
  swarm,
});

/** Determines how zkd reaches the members of an ensemble. */
export function reachabilityOf(location: ClientLocation, published: PublishedEndpoint): Reachability {
  const isOnSameNetwork = attachedNetworks(location).some(({ name }) => name === published.network);
  if (isOnSameNetwork) return { kind: 'internal' };
  return topologyOf(published).reachPublishedPorts(location, published);
}

/** Returns the host part of a member's address: the one that zkd uses, or the published one if zkd cannot reach it. */
export const hostOf = (
  reachability: Reachability,
  { container, host }: Pick<DesiredMember, 'container' | 'host'>,
): string => (reachability.kind === 'internal' ? (host?.name ?? container) : (host?.address ?? reachability.host));

/** Returns the port part of a member's address. It goes with the host that {@link hostOf} returns. */
export const portOf = (reachability: Reachability, record: MemberSource, id: number): number =>
  reachability.kind === 'internal' ? internalPortOf(record, id) : (record.ports[id] ?? 0);

/**
 * Explains why a member cannot be reached, and suggests a command that makes it reachable if there is one. Returns null
 * if the member can be reached.
 */
export function describeUnreachable(reachability: Reachability): string | null {
  if (reachability.kind !== 'none') return null;
  return `cannot be reached from here: ${reachability.reason}${reachability.remedy === null ? '' : ` (${String(reachability.remedy)})`}`;
}

/** Returns the error for an existing ensemble whose members zkd has to query but cannot reach. */
export function unreachableError(name: string, { reason, remedy, host }: Reachability & { kind: 'none' }): ZkdError {
  const alternative = `Run zkd where ${host} is an address of the engine's host, for example in a container with --network host`;
  return new ZkdError(
    'zookeeper-unavailable',
    `The members of ensemble "${name}" cannot be reached from here: ${reason}`,
    {
      suggestions: remedy === null ? [] : [remedy, alternative],
      details: { reason: 'out-of-reach', cluster: name },
    },
  );
}

/**
 * Returns the `usage` error for a new ensemble that zkd could not reach to check its readiness, with the flags or
 * commands that would make it reachable.
 */
export function unreachableNewEnsembleError(
  { name, mode }: { readonly name: string; readonly mode: 'up' | 'run' },
  { reason }: Reachability & { kind: 'none' },
  { endpoint, ownContainer }: ClientLocation,
): ZkdError {
  const details = { reason: 'out-of-reach' as const, cluster: name, engine: endpoint.url };
  if (endpoint.remoteHost !== null || ownContainer === undefined) {
    const message = `The engine is on ${endpoint.remoteHost}, whose loopback address cannot be reached from here: use --bind to publish the ports on another address of that host`;
    return new ZkdError('usage', message, { suggestions: ['--bind ADDRESS'], details });
  }
  // `run` has to reach the members anyway to pass their addresses to a command.
  const useHostNetwork = "Or run zkd's container with --network host";
  const withoutWaiting = mode === 'up' ? ", or use --no-wait and connect it to the ensemble's network afterwards" : '';
  const suggestions = [
    ...suggestSharedNetwork(name, ownContainer),
    ...suggestGateway({ endpoint, ownContainer }),
    `${useHostNetwork}${withoutWaiting}`,
  ];
  return new ZkdError('usage', `Ensemble "${name}" would not be reachable from here: ${reason}`, {
    suggestions,
    details,
  });
}

/** Suggests a network of zkd's container, or a new one. The default bridge does not resolve the members' names. */
function suggestSharedNetwork(name: string, ownContainer: ContainerDetails): Suggestion[] {
  const ownNetwork = ownContainer.networks.find((network) => network.address !== '' && network.name !== 'bridge');
  if (ownNetwork) return [advice`Run the same command with ${cmd`--network ${ownNetwork.name}`}`];
  const network = `${name}-net`;
  return [
    cmd`docker network create ${network}`,
    cmd`docker network connect ${network} ${ownContainer.name}`,
    advice`Then run the same command with ${cmd`--network ${network}`}`,
  ];
}

/** Suggests publishing the ports on the address at which zkd's container reaches the engine's host. */
function suggestGateway(location: ClientLocation): Suggestion[] {
  const gateway = findGateway(location);
  return gateway === undefined ? [] : [advice`Or run the same command with ${cmd`--bind ${gateway}`}`];
}
