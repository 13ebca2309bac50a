/** `cluster env --docker`: finds the addresses at which other programs reach the servers. They have no relay. */
import type { Environment } from '../../cluster/index.js';
import { describeState } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { isLoopback } from '../../runtime/loopback.js';
import { advice, cmd, uniqueSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import { loadPublishedPort, type Connection, type DockerRoute } from '../../servers/connection/index.js';
import type { ContainerServer } from '../../servers/containers/index.js';
import { formatConnectString, formatServer, type ServerAddress } from '../../zookeeper/index.js';

interface Obstacle {
  readonly cause: string;
  readonly fix: Suggestion;
}

/** Leaves out the servers without a verified address, and rejects with `zookeeper-unavailable` if none remains. */
export async function readDockerEnvironment(
  route: DockerRoute,
  connection: Connection,
  warn: (text: string) => void,
): Promise<Environment> {
  const { servers } = route.found;
  const results = await Promise.all(servers.map((server) => findAddress(server, route, connection)));
  const obstacles = results.filter((result) => 'cause' in result);
  const published = results.filter((result) => 'host' in result);
  const format = (addresses: ServerAddress[]): string =>
    addresses.length > 0 ? formatConnectString({ servers: addresses, chroot: connection.chroot ?? null }) : '';
  const reachable = servers.filter((server) => !listensOnLoopback(server));
  const internalConnect = format(reachable.flatMap((server) => internalAddressOf(server) ?? []));
  if (published.length === 0) throw noAddressError(route, obstacles, internalConnect);
  for (const { cause } of obstacles) warn(`ZKD_CONNECT leaves out a server: ${cause}`);
  // The empty values replace those of a managed ensemble, in every format.
  return {
    ZKD_CONNECT: format(published),
    ZKD_CLUSTER: '',
    ZOOKEEPER_INTERNAL_CONNECT: internalConnect,
    HOSTS_ENTRY: '',
    ZKD_TLS_CLUSTER: '',
  };
}

async function findAddress(
  server: ContainerServer,
  { engine }: DockerRoute,
  connection: Connection,
): Promise<ServerAddress | Obstacle> {
  const { findPublishedAddress, isSameServer } = await loadPublishedPort();
  const { container, port, clientHost } = server;
  const { name, state, networkMode } = container;
  if (state !== 'running') return { cause: `${name} ${describeState(state)}`, fix: cmd`zkd doctor` };
  if (listensOnLoopback(server))
    return {
      cause: `${name} accepts clients only on its own loopback address`,
      fix: 'Let the server listen on 0.0.0.0, with clientPortAddress or the option of its program, and publish its port',
    };
  const onHost = { host: clientHost ?? engine.endpoint.remoteHost ?? '127.0.0.1', port };
  const address = networkMode === 'host' ? onHost : findPublishedAddress(engine, server);
  if (!address) return describeUnpublished(server);
  const relayed = connection.addresses.find(({ host }) => host === name);
  if (relayed && (await isSameServer({ ...address, tls: relayed.tls }, relayed))) return address;
  return {
    cause: `zkd could not verify that ${name} serves at ${formatServer(address)}`,
    fix: advice`If the servers are still starting: ${cmd`zkd cluster wait`}`,
  };
}

const listensOnLoopback = ({ container, clientHost = '' }: ContainerServer): boolean =>
  container.networkMode !== 'host' && (clientHost === 'localhost' || isLoopback(clientHost));

function describeUnpublished({ container: { name, ports }, port }: ContainerServer): Obstacle {
  if (ports.some(({ containerPort }) => containerPort === port))
    return {
      cause: `${name} publishes its client port only on the loopback address of the engine's host`,
      fix: "Run your program on the engine's host",
    };
  return {
    cause: `${name} does not publish its client port ${port}`,
    fix: advice`Publish the client port. That replaces the container, so save its data first: ${cmd`zkd cluster backup --output zookeeper.tar.gz`}`,
  };
}

/** The engine resolves the names of containers only on the networks that users have created. */
function internalAddressOf({ container: { name, networks }, port }: ContainerServer): ServerAddress | undefined {
  const hasName = networks.some((network) => !['bridge', 'host', 'none'].includes(network.name));
  const host = hasName ? name : networks[0]?.address;
  return host ? { host, port } : undefined;
}

function noAddressError({ text }: DockerRoute, obstacles: readonly Obstacle[], internalConnect: string): ZkdError {
  const headline = `There is no verified address of ${text} for programs on this machine`;
  const inContainer = internalConnect ? [`In a container on the same network, connect to ${internalConnect}`] : [];
  return new ZkdError('zookeeper-unavailable', [headline, ...obstacles.map(({ cause }) => cause)].join('\n  '), {
    suggestions: [...uniqueSuggestions(obstacles.map(({ fix }) => fix)), ...inContainer],
    details: { internalConnect },
  });
}
