/** Chooses a separate swarm host for each new member, so that the loss of a host takes down only one member. Pure. */
import { isHostUnavailable, type SwarmHost } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { compare } from '../../runtime/compare.js';
import type { Hosts, MemberHost, Ports } from '../model/members.js';
import { formatCount, pluralize } from '../../runtime/text/plural.js';

/** The hosts and ports of an ensemble's existing members, which stay where they are. */
export interface PlacedEnsemble {
  readonly name: string;
  readonly hosts: Hosts;
  readonly ports: Ports;
}

export interface HostRequest {
  readonly name: string;
  /** The ids of the new members. */
  readonly ids: readonly number[];
  readonly spread: string | null;
  readonly swarmHosts: readonly SwarmHost[];
  /** All ensembles on the swarm. */
  readonly ensembles: readonly PlacedEnsemble[];
}

const DEFAULT_CLIENT_PORT = 2181;

/** Chooses a host for each new member. Throws `refused`, with the state of each host, if there are not enough. */
export function chooseHosts({ name, ids, spread, swarmHosts, ensembles }: HostRequest): Hosts {
  // A reinstalled host has the same name as its old entry, so unavailable hosts are ignored here.
  refuseDuplicateNames(swarmHosts.filter((host) => !isHostUnavailable(host)));
  const ownEnsembles = ensembles.filter((ensemble) => ensemble.name === name);
  const ownHostIds = hostIds(ownEnsembles);
  const occupiedHostIds = hostIds(ensembles);
  const ownHosts = swarmHosts.filter(({ id }) => ownHostIds.includes(id));
  const takenNames = ownEnsembles.flatMap(({ hosts }) => Object.values(hosts).map((host) => host.name));
  const free = swarmHosts.filter(
    (host) => host.unavailableReason === null && !ownHostIds.includes(host.id) && !takenNames.includes(host.name),
  );
  if (free.length < ids.length) throw notEnoughHostsError(name, ids.length, free, swarmHosts, ownHostIds);
  const zoneOf = ({ labels }: SwarmHost): string => (spread === null ? '' : (labels[spread] ?? ''));
  const chosen: SwarmHost[] = [];
  for (const _ of ids) {
    const countInZone = (host: SwarmHost): number =>
      spread === null ? 0 : [...ownHosts, ...chosen].filter((other) => zoneOf(other) === zoneOf(host)).length;
    const countOnHost = ({ id }: SwarmHost): number => occupiedHostIds.filter((other) => other === id).length;
    const [next] = free
      .filter((host) => !chosen.includes(host))
      .sort((a, b) => countInZone(a) - countInZone(b) || countOnHost(a) - countOnHost(b) || compare(a.name, b.name));
    if (next) chosen.push(next);
  }
  return Object.fromEntries(chosen.map((host, index) => [ids[index] ?? 0, toMemberHost(host)]));
}

export const toMemberHost = ({ id, name, address }: SwarmHost): MemberHost => ({ id, name, address });

const hostIds = (ensembles: readonly PlacedEnsemble[]): string[] =>
  ensembles.flatMap(({ hosts }) => Object.values(hosts).map(({ id }) => id));

/**
 * Chooses the port that all members of a new ensemble use on their hosts: the requested port, or the first free one
 * from 2181 upwards. If a program other than an ensemble uses the port, zkd notices that only when the members start.
 */
export function chooseHostPort(
  requestedPort: number | 'auto' | undefined,
  hosts: Hosts,
  { name, ensembles }: Pick<HostRequest, 'name' | 'ensembles'>,
): number {
  const ids = Object.values(hosts).map(({ id }) => id);
  const others = ensembles.filter((ensemble) => ensemble.name !== name);
  const ownerOf = (port: number): string | undefined =>
    others.find((other) =>
      Object.entries(other.hosts).some(([id, host]) => ids.includes(host.id) && other.ports[Number(id)] === port),
    )?.name;
  if (typeof requestedPort === 'number') {
    const owner = ownerOf(requestedPort);
    if (owner === undefined) return requestedPort;
    throw new ZkdError('conflict', `Port ${requestedPort} is taken by ensemble "${owner}" on the same hosts`, {
      suggestions: ['--client-port auto'],
      details: { reason: 'port-taken', port: requestedPort, cluster: owner },
    });
  }
  let port = DEFAULT_CLIENT_PORT;
  while (ownerOf(port) !== undefined) port += 1;
  return port;
}

/** Rejects two hosts with the same name, because members find each other by host name. */
function refuseDuplicateNames(swarmHosts: readonly SwarmHost[]): void {
  const duplicate = swarmHosts.find((host, index) => swarmHosts.findIndex(({ name }) => name === host.name) !== index);
  if (!duplicate) return;
  throw new ZkdError(
    'refused',
    `Two hosts of the swarm are named "${duplicate.name}", but members need unique host names to find each other`,
    {
      suggestions: [cmd`docker node ls`, 'Run "hostnamectl set-hostname NAME" on one of them, and restart its engine'],
      details: { host: duplicate.name },
    },
  );
}

function notEnoughHostsError(
  name: string,
  count: number,
  free: readonly SwarmHost[],
  swarmHosts: readonly SwarmHost[],
  ownHostIds: readonly string[],
): ZkdError {
  const hostStates = swarmHosts.map((host) => {
    const state = ownHostIds.includes(host.id) ? 'already has a member' : (host.unavailableReason ?? 'free');
    return `${host.name} (${state})`;
  });
  // A smaller size is suggested only for a new ensemble, because an existing one would lose members.
  const isNew = ownHostIds.length === 0 && free.length > 0;
  const size = free.length - ((free.length + 1) % 2);
  const members = formatCount(count, 'new member');
  const need = pluralize(count, 'needs', 'need');
  return new ZkdError(
    'refused',
    `${members} of ensemble "${name}" ${need} a separate host, but the swarm has ${formatCount(free.length, 'free host')}: ${hostStates.join(', ')}`,
    {
      suggestions: [
        cmd`docker node ls`,
        isNew
          ? advice`Run the same command with ${cmd`--size ${size} --observers 0`}`
          : cmd`docker swarm join-token worker`,
      ],
      details: { cluster: name, needed: count, free: free.map((host) => host.name) },
    },
  );
}

/** Returns a warning unless the swarm has an odd number of managers, and at least three. */
export function checkManagerCount(swarmHosts: readonly SwarmHost[]): string[] {
  const managers = swarmHosts.filter(({ isManager }) => isManager).length;
  if (managers >= 3 && managers % 2 === 1) return [];
  return [
    `The swarm has ${formatCount(managers, 'manager')}. Use three or five (docker node promote), so that it can still be managed after a host is lost`,
  ];
}
