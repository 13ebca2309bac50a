/** Finds the container behind the address of a server. */
import { hostname, networkInterfaces } from 'node:os';
import { isUp, type ContainerDetails, type ContainerSummary, type Engine, type PortBinding } from '../engine/index.js';
import { WorkPool } from '../runtime/async/work-pool.js';
import type { Address } from '../zookeeper/index.js';
import { isLoopback } from '../runtime/loopback.js';

const WILDCARDS = ['0.0.0.0', '::', ''];
const AT_ONCE = 16;

/** One that has ended is found by the port that it would publish, if it is a ZooKeeper and the only such one. */
export async function findServerContainer(
  engine: Engine,
  { host, port, name: given = host }: Address,
): Promise<ContainerDetails | undefined> {
  const [containers, own] = await Promise.all([engine.listContainers({}), engine.findOwnContainer()]);
  const { remoteHost } = engine.endpoint;
  const ip = host === 'localhost' ? '127.0.0.1' : host;
  const isThisMachine =
    given === hostname() ||
    isLoopback(ip) ||
    Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === ip));
  const isEnginesHost = remoteHost === null ? isThisMachine && !own : given === remoteHost;
  const isAt = ({ hostAddress, hostPort }: PortBinding): boolean =>
    isEnginesHost && hostPort === port && [ip, ...WILDCARDS].includes(hostAddress);
  const isBeside = ({ name, networks }: ContainerSummary): boolean =>
    remoteHost === null &&
    networks.some((one) => one.address === ip || (name === given && own?.networks.some(({ id }) => id === one.id)));
  const running = containers.find((one) => isUp(one) && (one.ports.some(isAt) || isBeside(one)));
  if (running) return engine.findContainer(running.id);
  const pool = new WorkPool(AT_ONCE);
  const ended = containers.filter(
    ({ state, image }) => isEnginesHost && state !== 'running' && /zookeeper/i.test(image),
  );
  const [only, ...others] = (await Promise.all(ended.map(({ id }) => pool.run(() => engine.findContainer(id))))).filter(
    (one) => one?.configuredPorts.some(isAt),
  );
  return others.length === 0 ? only : undefined;
}
