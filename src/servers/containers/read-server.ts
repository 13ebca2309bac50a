/** Reads the client port and the members from the configuration in a container, whether it runs or not. */
import { COMPOSE_LABEL, type ContainerDetails, type Engine } from '../../engine/index.js';
import { isWildcardHost, WHITELIST_KEY } from '../../zookeeper/index.js';
import {
  ContainerAccess,
  DEFAULT_CLIENT_PORT,
  findConfigFile,
  ifAvailable,
  isUsedFolder,
  readContainerSetup,
  readProcessFacts,
  selectClientPort,
  startsServer,
  toNetworkSettings,
  Unavailable,
  type ServerSetup,
} from '../access/index.js';
import type { ContainerServer, ReadOptions } from './container-server.js';
import { withSocketPort } from './socket-port.js';

const PEER = /(?<![\w.-])[\w.-]+:\d+(?=:\d+)/g;

/** Reads a container that is known to be a server. */
export async function readServer(
  engine: Engine,
  container: ContainerDetails,
  options: ReadOptions,
): Promise<ContainerServer> {
  return withSocketPort(engine, await readCandidate(engine, container, options), options);
}

/** Reads a container that may be a server, and sends nothing to its ports. */
export async function readCandidate(
  engine: Engine,
  container: ContainerDetails,
  options: ReadOptions,
): Promise<ContainerServer> {
  const reading = await readSetup(engine, container, options);
  const setup = ifAvailable(reading);
  const port = setup && selectClientPort(toNetworkSettings(setup), options.usesTls);
  return {
    container,
    hostNames: listHostNames(container),
    port: port ?? DEFAULT_CLIENT_PORT,
    isPortGuessed: port === undefined,
    hasDefaultWhitelist: setup && !setsWhitelist(container, setup),
    configProblem: reading instanceof Unavailable ? reading : undefined,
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
): Promise<ServerSetup | Unavailable> {
  const source = { engine, id: container.id, details: container };
  const configFile = options.configFile?.replaceAll('%h', container.name);
  const knownFile = configFile ?? findConfigFile(container);
  if (container.state !== 'running') return readContainerSetup(source, configFile, needsId);
  const copied = knownFile === undefined ? undefined : await readContainerSetup(source, configFile, needsId);
  const access = new ContainerAccess(engine, container, { ...options, configFile });
  return ifAvailable(copied) ?? readProcessFacts(access);
}

/** The id is needed only to find the server's own line, if that has the client port. */
const needsId = ({ members }: ServerSetup): boolean => {
  const addresses = Array.from(members.values(), (line) => `${line.clientHost}:${line.clientPort};${line.tlsPort}`);
  return new Set(addresses).size > 1;
};

/** The whitelist can also be an option of Java, which images take from a variable. */
const setsWhitelist = ({ env }: ContainerDetails, { settings }: ServerSetup): boolean =>
  settings.has(WHITELIST_KEY) || Object.values(env).some((value) => value.includes(WHITELIST_KEY));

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
  // A name may end with the dot of the root domain.
  return (text.match(PEER) ?? []).map((peer) => peer.replace('.:', ':'));
}

async function hasRun(engine: Engine, { id }: ContainerDetails, setup: ServerSetup | undefined): Promise<boolean> {
  const [folder] = setup?.dataFolders ?? [];
  if (folder === undefined) return false;
  if (setup?.process) return true;
  return isUsedFolder({ engine, id }, folder);
}
