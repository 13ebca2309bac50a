/** Takes a server's client port from the sockets of its process, if its configuration has not shown it. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { isWildcardHost } from '../../zookeeper/index.js';
import { ContainerAccess, findClientPorts, ifAvailable, type PortSearch } from '../access/index.js';
import type { ContainerServer, ReadOptions } from './container-server.js';

const MAX_OTHER_USERS = 3;

export async function withSocketPort(
  engine: Engine,
  server: ContainerServer,
  options: ReadOptions,
): Promise<ContainerServer> {
  const { container } = server;
  const port = options.port ?? server.port;
  if (!server.isPortGuessed && port === server.port) return server;
  const search = container.state === 'running' ? await searchPorts(engine, container, options) : undefined;
  if (!search) return { ...server, port };
  const [found] = search.ports;
  const confirmed = { ...server, port, isConfirmed: true };
  // A port for TLS does not respond to a plain query, and neither does a server that is suspended.
  const mayBeSilent = search.otherPorts.includes(port);
  if (!found || (mayBeSilent && options.usesTls)) return { ...confirmed, hasNoClientPort: !mayBeSilent };
  const connected = search.peers.map((peer) => `${peer.host}:${peer.port}`);
  const hasUnknownPeers = !found.isStandalone && server.peers.length === 0;
  return {
    ...confirmed,
    port: found.port,
    isPortGuessed: false,
    clientPorts: search.ports.map((each) => each.port),
    clientHost: isWildcardHost(found.host) ? undefined : found.host,
    peers: hasUnknownPeers ? connected : server.peers,
    hasUnknownPeers,
  };
}

/** Returns undefined without a server's process. An entrypoint often starts that as another user. */
async function searchPorts(
  engine: Engine,
  container: ContainerDetails,
  options: ReadOptions,
): Promise<PortSearch | undefined> {
  const peerPorts = listPeerPorts(container);
  const isCandidate = (port: number): boolean => (options.port ? port === options.port : !peerPorts.includes(port));
  const searchAs = async (user?: string): Promise<PortSearch | undefined> =>
    ifAvailable(await findClientPorts(new ContainerAccess(engine, container, { ...options, user }), isCandidate));
  const own = await searchAs();
  const others = await Promise.all((own?.hiddenUsers ?? []).slice(0, MAX_OTHER_USERS).map(searchAs));
  const searches = [own, ...others].flatMap((search) => (search?.hasServer ? search : []));
  const [first] = searches;
  return (
    first && {
      ...first,
      ports: searches.flatMap(({ ports }) => ports),
      otherPorts: searches.flatMap(({ otherPorts }) => otherPorts),
      peers: searches.flatMap(({ peers }) => peers),
    }
  );
}

/** Returns the quorum and election ports of the members that a variable lists as `HOST:PORT:PORT`. */
function listPeerPorts({ env }: ContainerDetails): number[] {
  const members = Object.values(env)
    .join(' ')
    .matchAll(/:(\d+):(\d+)/g);
  return [...members].flatMap((match) => match.slice(1).map(Number));
}
