/** Reads the state that a balancer has for the servers of one container. */
import { readConnections, type Engine } from '../../engine/index.js';
import { readHaproxyState } from './haproxy/inside.js';
import { slotsInUse, type RunningSlot } from './haproxy/running.js';
import type { Balancer } from './observe.js';
import { isServerOf, type ServingContainer } from './servers/container-servers.js';
import { parseHosts } from './servers/hosts.js';

export interface ServerState {
  readonly balancer: string;
  /** The state of the container's servers; `unknown` if HAProxy does not respond. */
  readonly state: 'absent' | 'down' | 'up' | 'unknown';
  readonly connections: number;
  /** Whether the balancer has no working server other than the container's. */
  readonly isLastServer: boolean;
  /** The ports of servers that cannot be attributed to any container, such as servers with an address of the host. */
  readonly unidentifiedPorts: readonly number[];
}

/** Returns undefined if HAProxy does not respond. */
async function readServers(
  engine: Engine,
  { container }: Balancer,
): Promise<{ readonly servers: RunningSlot[]; readonly hosts: ReturnType<typeof parseHosts> } | undefined> {
  const { running, memory } = await readHaproxyState(engine, container.id);
  if (!running) return undefined;
  return { servers: slotsInUse(running.slots), hosts: parseHosts(memory) };
}

/** Selects the containers that fail the balancer's health check. It queries the balancer only once. */
export async function selectFailing(
  engine: Engine,
  balancer: Balancer,
  containers: readonly ServingContainer[],
): Promise<ServingContainer[]> {
  const found = await readServers(engine, balancer);
  if (!found) return [];
  const down = found.servers.filter(({ isUp }) => !isUp);
  return containers.filter((serving) => down.some((server) => isServerOf(serving, server, found.hosts)));
}

/** Selects the containers to which the balancer sends requests. It queries the balancer only once. */
export async function selectServed(
  engine: Engine,
  balancer: Balancer,
  containers: readonly ServingContainer[],
): Promise<ServingContainer[]> {
  const found = await readServers(engine, balancer);
  if (!found) return [];
  return containers.filter((serving) => {
    const matching = found.servers.filter((server) => isServerOf(serving, server, found.hosts));
    return matching.length > 0 && matching.every(({ isUp }) => isUp);
  });
}

export async function readServerState(
  engine: Engine,
  balancer: Balancer,
  serving: ServingContainer,
): Promise<ServerState> {
  const { name, container } = balancer;
  const found = await readServers(engine, balancer);
  if (!found) return { balancer: name, state: 'unknown', connections: 0, isLastServer: false, unidentifiedPorts: [] };
  const { servers, hosts } = found;
  const matching = servers.filter((server) => isServerOf(serving, server, hosts));
  const unidentified = servers.filter((server) => server.container === undefined && !matching.includes(server));
  const working = servers.filter(({ isUp }) => isUp);
  const isLastServer = working.length > 0 && working.every((server) => matching.includes(server));
  const common = { balancer: name, isLastServer, unidentifiedPorts: unidentified.map(({ port }) => port) };
  if (matching.length > 0) {
    const state = matching.every(({ isUp }) => isUp) ? 'up' : 'down';
    return { ...common, state, connections: 0 };
  }
  const allConnections = (await readConnections(engine, container.id)) ?? [];
  const connections = allConnections.filter((peer) => isServerOf(serving, peer, hosts)).length;
  return { ...common, state: 'absent', connections };
}
