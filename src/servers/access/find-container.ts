/** Finds the container behind the address of a server. */
import { hostname, networkInterfaces } from 'node:os';
import {
  isUp,
  type ContainerDetails,
  type ContainerSummary,
  type Engine,
  type PortBinding,
} from '../../engine/index.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import type { Address } from '../../zookeeper/index.js';
import { isLoopback } from '../../runtime/loopback.js';
import type { AccessOptions } from './access-options.js';
import { ContainerAccess } from './container-access.js';
import type { ServerAccess } from './server-access.js';

const WILDCARDS = ['0.0.0.0', '::', ''];
const MAX_CONCURRENT_INSPECTIONS = 16;

/** Returns the access to the container of a server, if the engine has it. `id` replaces the search by address. */
export async function findContainerAccess(
  engine: Engine,
  server: Address,
  id: string | undefined,
  options: AccessOptions,
): Promise<ServerAccess | undefined> {
  const container = await (id === undefined ? findServerContainer(engine, server) : engine.findContainer(id));
  return container && new ContainerAccess(engine, container, options);
}

/**
 * Returns the container behind an address. A stopped or disconnected container is found by the port that it would
 * publish, if it is the only ZooKeeper container with that port.
 */
async function findServerContainer(engine: Engine, server: Address): Promise<ContainerDetails | undefined> {
  const { host, port, name: configuredName = host } = server;
  const [containers, ownContainer] = await Promise.all([engine.listContainers({}), engine.findOwnContainer()]);
  const { remoteHost } = engine.endpoint;
  const ip = host === 'localhost' ? '127.0.0.1' : host;
  const isEngineHost = remoteHost === null ? isOnThisMachine(server) && !ownContainer : configuredName === remoteHost;
  const publishesAddress = ({ hostAddress, hostPort }: PortBinding): boolean =>
    isEngineHost && hostPort === port && [ip, ...WILDCARDS].includes(hostAddress);
  const isOwnNetwork = (networkId: string): boolean =>
    ownContainer?.networks.some(({ id }) => id === networkId) === true;
  const hasAddressOnNetwork = ({ name, networks }: ContainerSummary): boolean =>
    remoteHost === null &&
    networks.some(({ id, address }) => address === ip || (name === configuredName && isOwnNetwork(id)));
  const running = containers.find(
    (container) => isUp(container) && (container.ports.some(publishesAddress) || hasAddressOnNetwork(container)),
  );
  if (running) return engine.findContainer(running.id);
  const pool = new WorkPool(MAX_CONCURRENT_INSPECTIONS);
  const stopped = containers.filter(
    ({ state, image, networks }) =>
      isEngineHost && (state !== 'running' || networks.length === 0) && /zookeeper/i.test(image),
  );
  const details = await Promise.all(stopped.map(({ id }) => pool.run(() => engine.findContainer(id))));
  const matches = details.filter((container) => container?.configuredPorts.some(publishesAddress));
  return matches.length === 1 ? matches[0] : undefined;
}

export function isOnThisMachine({ host, name = host }: Address): boolean {
  if (name === hostname() || host === 'localhost' || isLoopback(host)) return true;
  return Object.values(networkInterfaces()).some((interfaces) => interfaces?.some(({ address }) => address === host));
}
