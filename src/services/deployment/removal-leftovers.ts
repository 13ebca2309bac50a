/** Finds the containers that `containers rm` was asked to remove, but leaves. It must not report success for them. */
import type { ContainerDetails, ContainerSummary, Engine } from '../../engine/index.js';
import { inspectAll } from '../../servers/access/index.js';
import {
  describeOtherOwner,
  identifyServers,
  isServer,
  networksOf,
  ownershipOf,
  type Scope,
} from '../registry/index.js';

/** Returns the names of the skipped containers that are not known to belong to another ZooKeeper. */
export async function selectLeftovers(
  skipped: readonly ContainerSummary[],
  engine: Engine,
  scope: Scope,
): Promise<string[]> {
  if (skipped.length === 0) return [];
  const containers = await inspectAll(engine, skipped);
  const all = await engine.listContainers({});
  const names = new Set<string>();
  for (const container of containers) {
    if (describeOtherOwner(container, scope) !== undefined) continue;
    if ((await compareNearbyServers(container, all, engine, scope)) !== 'other') names.add(container.name);
  }
  return [...names];
}

/** Says whether all servers that a container can reach are the selected ZooKeeper, or all are another one. */
export async function compareNearbyServers(
  container: ContainerDetails,
  all: readonly ContainerSummary[],
  engine: Engine,
  scope: Scope,
): Promise<ReturnType<typeof ownershipOf>> {
  const servers = await findServers(container, all, engine);
  const owners = new Set(servers.map((server) => ownershipOf(identifyServers([server]) ?? {}, scope)));
  const [owner = 'unknown'] = owners;
  return owners.size === 1 ? owner : 'unknown';
}

/** Returns the container itself if it is a server, and otherwise the servers on its networks. */
async function findServers(
  container: ContainerDetails,
  all: readonly ContainerSummary[],
  engine: Engine,
): Promise<ContainerDetails[]> {
  if (isServer(container)) return [container];
  const networks = networksOf(container);
  const neighbours = all.filter((other) => networksOf(other).some((name) => networks.includes(name)));
  return (await inspectAll(engine, neighbours)).filter(isServer);
}
