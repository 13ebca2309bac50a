/** Reads the client port and the members from the configuration in a container, whether it runs or not. */
import { posix } from 'node:path';
import { COMPOSE_LABEL, type ContainerDetails, type Engine } from '../../engine/index.js';
import { isWildcardHost } from '../../zookeeper/index.js';
import {
  ContainerAccess,
  DEFAULT_CLIENT_PORT,
  findConfigFile,
  ifAvailable,
  readContainerSetup,
  readProcessFacts,
  selectClientPort,
  startsServer,
  toNetworkSettings,
  type AccessOptions,
  type ServerSetup,
} from '../access/index.js';

export interface ReadOptions extends AccessOptions {
  readonly usesTls: boolean;
}

export interface ContainerServer {
  readonly container: ContainerDetails;
  /** The names and addresses by which other containers reach it. The first is the likeliest in a certificate. */
  readonly hostNames: readonly string[];
  readonly port: number;
  /** Whether the configuration could not be read, so that `port` is only ZooKeeper's default. */
  readonly isPortGuessed: boolean;
  /** The only address at which the server accepts clients, if it has one. */
  readonly clientHost: string | undefined;
  /** The `host:port` of each member that it lists. */
  readonly peers: readonly string[];
  /** Whether its command, its process or its data shows that the container is a server. */
  readonly isConfirmed: boolean;
}

const PEER = /[\w.-]+:\d+(?=:\d+)/g;

export async function readServer(
  engine: Engine,
  container: ContainerDetails,
  options: ReadOptions,
): Promise<ContainerServer> {
  const setup = await readSetup(engine, container, options);
  const port = setup && selectClientPort(toNetworkSettings(setup), options.usesTls);
  return {
    container,
    hostNames: listHostNames(container),
    port: port ?? DEFAULT_CLIENT_PORT,
    isPortGuessed: port === undefined,
    clientHost: setup && findClientHost(setup),
    peers: listPeers(container, setup),
    isConfirmed: startsServer(container) || (await hasRun(engine, container, setup)),
  };
}

/** Copies the configuration file if its path is known, which is much faster than a search through a shell. */
async function readSetup(
  engine: Engine,
  container: ContainerDetails,
  options: ReadOptions,
): Promise<ServerSetup | undefined> {
  const source = { engine, id: container.id };
  const configFile = options.configFile?.replaceAll('%h', container.name);
  const knownFile = configFile ?? findConfigFile(container);
  if (container.state !== 'running') return ifAvailable(await readContainerSetup(source, knownFile, needsId));
  const copied = knownFile === undefined ? undefined : await readContainerSetup(source, knownFile, needsId);
  const access = new ContainerAccess(engine, container, { ...options, configFile });
  return ifAvailable(copied) ?? ifAvailable(await readProcessFacts(access));
}

/** The id is needed only to find the server's own line, if that has the client port. */
const needsId = ({ members }: ServerSetup): boolean =>
  new Set(Array.from(members.values(), ({ clientHost, clientPort }) => `${clientHost}:${clientPort}`)).size > 1;

function findClientHost({ settings, members, myId }: ServerSetup): string | undefined {
  const host = settings.get('clientPortAddress') ?? (myId === undefined ? undefined : members.get(myId)?.clientHost);
  return isWildcardHost(host) ? undefined : host;
}

function listHostNames({ id, name, hostname, labels, networkAliases, networks }: ContainerDetails): string[] {
  const service = labels[COMPOSE_LABEL.service] ?? '';
  const addresses = networks.flatMap(({ address, fixedAddress = '' }) => [address, fixedAddress]);
  const names = new Set([hostname, service, name, ...Object.values(networkAliases).flat(), ...addresses]);
  return [...names].filter((host) => host !== '' && host !== id.slice(0, 12));
}

/** Until its first start has written the file, only the variables of a container list the members. */
function listPeers({ env }: ContainerDetails, setup: ServerSetup | undefined): string[] {
  const configured = Array.from(setup?.members.values() ?? [], ({ peerPart }) => peerPart).join(' ');
  const text = configured || (env['ZOO_SERVERS'] ?? env['ZOOKEEPER_SERVERS'] ?? '');
  return text.match(PEER) ?? [];
}

async function hasRun(engine: Engine, { id }: ContainerDetails, setup: ServerSetup | undefined): Promise<boolean> {
  const [folder] = setup?.dataFolders ?? [];
  if (folder === undefined) return false;
  if (setup?.process) return true;
  return (await engine.findChangeTime(id, posix.join(folder, 'version-2'))) !== undefined;
}
