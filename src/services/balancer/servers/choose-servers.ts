/** Decides which servers a balancer should have, from its present ones, the registry and the engine. Pure. */
import type { AddressedRegistration } from '../../registry/index.js';
import { isServerOf, type ServingContainer } from './container-servers.js';
import { decideHold, type HoldDecision, type HoldInput } from './hold.js';
import type { Hosts } from './hosts.js';
import { containerKey, type ServerContainers } from './server-containers.js';
import { listDrainedKeys, serverKey, toServers, type Server, type Servers } from './servers.js';

export interface ServerFacts extends Pick<HoldInput, 'present' | 'memory' | 'now' | 'holdMs' | 'windowMs'> {
  /** The instances of the service; undefined while the registry is unavailable. */
  readonly instances: readonly AddressedRegistration[] | undefined;
  readonly containers: ServerContainers;
  readonly hosts: Hosts;
  /** Whether HAProxy looks up the addresses of containers, and so never uses the last address of a stopped one. */
  readonly resolvesIds: boolean;
  /** The ids of the containers that have exited or are stopping, by the `address:port` of their records. */
  readonly ended?: ReadonlyMap<string, string>;
  /** Limits the changes to the servers of this container. */
  readonly only?: ServingContainer;
}

export interface ChosenServers extends Servers {
  readonly held: HoldDecision;
}

export function chooseServers(facts: ServerFacts): ChosenServers {
  const { containers, hosts, only, memory, resolvesIds } = facts;
  const present = facts.present.map((server) => containers.locate(server));
  const noHold: HoldDecision = { kept: [], memory, untilMs: null };
  if (!facts.instances) {
    const servers = present.filter((server) => resolvesIds || server.isFixed || !containers.isOutdated(server));
    return { servers, leftOut: [], held: noHold };
  }
  const relocated = containers.relocate(facts.instances, present);
  const instances = containers.withoutOutdated(relocated);
  const { servers, leftOut } = toServers(instances, hosts);
  const identified = containers.identify(servers, present, instances, hosts);
  const waiting = resolvesIds ? selectWaiting(present, relocated, containers) : [];
  const registered = [...identified, ...waiting];
  if (only) {
    const untouched = present.filter((server) => !isServerOf(only, server, hosts));
    const selected = registered.filter((server) => isServerOf(only, server, hosts));
    return { servers: [...untouched, ...selected], leftOut, held: noHold };
  }
  const { alive, endedKeys } = separateEnded(present, facts);
  const ended = new Set([...endedKeys, ...listDrainedKeys(instances, hosts)]);
  const held = decideHold({ ...facts, registered: identified, present: alive, ended });
  return { servers: [...registered, ...held.kept], leftOut, held };
}

/**
 * Selects the registered servers whose containers have stopped, and whose last addresses belong to other containers.
 * They keep their slots, so that they get requests again as soon as they have started.
 */
function selectWaiting(
  present: readonly Server[],
  instances: readonly AddressedRegistration[],
  containers: ServerContainers,
): Server[] {
  const current = new Set(containers.withoutOutdated(instances));
  const outdatedKeys = new Set(
    instances
      .filter((instance) => !instance.drained && !current.has(instance))
      .map(({ container, port }) => containerKey({ container: containers.networkOwnerOf(container?.id ?? ''), port })),
  );
  return present.filter((server) => server.isDetached && outdatedKeys.has(containerKey(server)));
}

/** Separates the servers that may be held from those whose missing records the engine explains. */
function separateEnded(
  present: readonly Server[],
  { containers, ended = new Map<string, string>() }: ServerFacts,
): { readonly alive: readonly Server[]; readonly endedKeys: ReadonlySet<string> } {
  const endedIds = new Set(ended.values().map((id) => containers.networkOwnerOf(id)));
  const hasEnded = (server: Server): boolean =>
    server.container === undefined
      ? ended.has(serverKey(server))
      : endedIds.has(server.container) || containers.isOutdated(server);
  const alive = present.filter((server) => !hasEnded(server));
  const endedKeys = new Set([...ended.keys(), ...present.filter(hasEnded).map(serverKey)]);
  // A running server may have got the address of one that has ended.
  return { alive, endedKeys: endedKeys.difference(new Set(alive.map(serverKey))) };
}
