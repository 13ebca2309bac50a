/**
 * Determines how zkd reaches an ensemble's members. Pure. The first match applies (docs/adr/0010):
 * - zkd runs in a container on the ensemble's network: by the members' own names.
 * - The engine is local: at the published address.
 * - The engine is remote (tcp or ssh): at the engine's host.
 * On a swarm each member is published at the address of its own host.
 */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { internalPortOf, type MemberSource, type WantedMember } from '../model/members.js';
import { networkName } from '../model/names.js';
import type { Settings } from '../model/settings.js';
import { attachedNetworks, type Vantage, type Published, type Reach } from '../topology/vantage.js';
import { topologyOf } from '../topology/topology-of.js';

/** Returns the network and address of an ensemble with these settings. */
export const publishedBy = (
  name: string,
  { network, bind, swarm }: Pick<Settings, 'network' | 'bind' | 'swarm'>,
): Published => ({
  network: network ?? networkName(name),
  bind,
  swarm,
});

/** Determines how zkd reaches the members of an ensemble. */
export function reachOf(vantage: Vantage, published: Published): Reach {
  const isOnSameNetwork = attachedNetworks(vantage).some(({ name }) => name === published.network);
  if (isOnSameNetwork) return { kind: 'internal' };
  return topologyOf(published).reachPublishedPorts(vantage, published);
}

/** The host part of a member's address: the one zkd uses, or the one for others if zkd cannot reach it. */
export const hostOf = (reach: Reach, { container, host }: Pick<WantedMember, 'container' | 'host'>): string =>
  reach.kind === 'internal' ? (host?.name ?? container) : (host?.address ?? reach.host);

/** Returns the port that belongs to the host of {@link hostOf}. */
export const portOf = (reach: Reach, record: MemberSource, id: number): number =>
  reach.kind === 'internal' ? internalPortOf(record, id) : (record.ports[id] ?? 0);

/**
 * Explains why a member cannot be reached, and names a command that changes this if there is one; null if it can be
 * reached.
 */
export function outOfReach(reach: Reach): string | null {
  if (reach.kind !== 'none') return null;
  return `cannot be reached from here: ${reach.why}${reach.remedy === null ? '' : ` (${String(reach.remedy)})`}`;
}

/** Exit 6: zkd has to query the members of an existing ensemble and cannot reach them. */
export function unreachable(name: string, { why, remedy, host }: Reach & { kind: 'none' }): ZkdError {
  return new ZkdError(
    'zookeeper-unavailable',
    `The members of ensemble "${name}" cannot be reached from here: ${why}`,
    {
      suggestions:
        remedy === null
          ? []
          : [
              remedy,
              `Run zkd where ${host} is an address of the engine's host, for example in a container with --network host`,
            ],
      details: { reason: 'out-of-reach', cluster: name },
    },
  );
}

/**
 * Exit 2: zkd could not reach the new ensemble to see it become ready. The user first has to say how it can be reached.
 */
export function sayHowToReach(
  name: string,
  { why }: Reach & { kind: 'none' },
  { endpoint, ownContainer }: Vantage,
): ZkdError {
  const details = { reason: 'out-of-reach' as const, cluster: name, engine: endpoint.url };
  if (endpoint.remoteHost !== null || ownContainer === undefined) {
    const message = `The engine is on ${endpoint.remoteHost}, whose loopback address cannot be reached from here: choose another of its addresses to publish the ports on`;
    return new ZkdError('usage', message, { suggestions: ['--bind ADDRESS'], details });
  }
  const own = ownContainer.networks.find(({ name: network, address }) => address !== '' && network !== 'bridge')?.name;
  const joined = own ?? `${name}-net`;
  const suggestions = [
    ...(own === undefined
      ? [cmd`docker network create ${joined}`, cmd`docker network connect ${joined} ${ownContainer.name}`]
      : []),
    cmd`zkd cluster up ${name} --network ${joined}`,
    'Or run the container of zkd with --network host, or use --no-wait and connect that container to the network of the ensemble afterwards',
  ];
  return new ZkdError('usage', `Ensemble "${name}" could not be reached from here: ${why}`, { suggestions, details });
}
