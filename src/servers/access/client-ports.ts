/**
 * Finds the client ports of servers that have no configuration which zkd can read. It queries only the sockets of a
 * process whose command or open log is that of a server.
 */
import { linesOf } from '../../runtime/text/lines.js';
import { isWildcardHost, type ServerAddress } from '../../zookeeper/index.js';
import LIST_PROCESSES_SCRIPT from './list-processes.sh';
import { parseKernelSocket } from './process-facts.js';
import QUERY_PORTS_SCRIPT from './query-ports.sh';
import { isServerCommand } from './recognize-container.js';
import { runInShell, withScriptShell } from './run-script.js';
import type { ServerAccess } from './server-access.js';
import { Unavailable } from './unavailable.js';

export interface ClientPort extends ServerAddress {
  readonly isStandalone: boolean;
}

export interface PortSearch {
  /** Whether the shell has seen the sockets of a server's process. */
  readonly hasServer: boolean;
  readonly ports: readonly ClientPort[];
  /** The other sockets on which the servers listen, without those for their peers. A port for TLS is among them. */
  readonly otherPorts: readonly number[];
  /** The addresses to which the servers have connected, which are those of other members. */
  readonly peers: readonly ServerAddress[];
  /** The `UID:GID` of other processes. In a container, not even root sees the sockets of another user. */
  readonly hiddenUsers: readonly string[];
}

interface Socket {
  readonly isListening: boolean;
  readonly local: ServerAddress;
  readonly remote: ServerAddress;
}

/** The usual ports for the quorum and the election, and those of Keeper's Raft. A query there disturbs the server. */
const PEER_PORTS = [2888, 3888, 9234, 9444];
const LISTENING = '0A';
const SERVER_RESPONSE =
  /^(?:Zookeeper version|ClickHouse Keeper version|This (?:ZooKeeper )?instance is not currently)/;

/** `isCandidate` can rule out more ports than the usual ones for peers. */
export function findClientPorts(
  server: ServerAccess,
  isCandidate: (port: number) => boolean = () => true,
): Promise<PortSearch | Unavailable> {
  return withScriptShell(server, async (shell) => {
    const listing = await runInShell(shell, LIST_PROCESSES_SCRIPT, [], server.options);
    if (listing instanceof Unavailable) return listing;
    const { sockets, ...processes } = parseListing(listing);
    const listening = sockets.filter(({ isListening }) => isListening).map(({ local }) => local);
    const candidates = listening.filter(({ port }) => !PEER_PORTS.includes(port) && isCandidate(port));
    const output = await runInShell(shell, QUERY_PORTS_SCRIPT, ['zkd', ...candidates.map(toArgument)], server.options);
    if (output instanceof Unavailable) return output;
    const ports = selectClientPorts(candidates, output);
    const outgoing = sockets.filter(({ local }) => !listening.some(({ port }) => port === local.port));
    return {
      ...processes,
      ports,
      otherPorts: candidates.map(({ port }) => port).filter((other) => !ports.some(({ port }) => port === other)),
      peers: outgoing.map(({ remote }) => remote),
    };
  });
}

const toArgument = ({ host, port }: ServerAddress): string => `${isWildcardHost(host) ? '127.0.0.1' : host}/${port}`;

/** Returns what follows a key in each line that starts with it. */
const valuesOf = (text: string, key: string): string[] =>
  linesOf(text).flatMap((line) => (line.startsWith(`${key} `) ? line.slice(key.length + 1) : []));

function selectClientPorts(candidates: readonly ServerAddress[], output: string): ClientPort[] {
  const ports = new Map<number, ClientPort>();
  for (const address of candidates) {
    const [response = ''] = valuesOf(output, toArgument(address));
    const isStandalone = response.includes('Mode: standalone');
    if (SERVER_RESPONSE.test(response) && !ports.has(address.port))
      ports.set(address.port, { ...address, isStandalone });
  }
  return [...ports.values()].sort((a, b) => a.port - b.port);
}

/** Parses the output of `list-processes.sh`, and keeps the sockets of the servers. */
function parseListing(listing: string): Pick<PortSearch, 'hasServer' | 'hiddenUsers'> & { sockets: Socket[] } {
  const servers = listing.split(/^(?=process )/m).filter(isVisibleServer);
  const inodes = new Set(servers.flatMap((server) => valuesOf(server, 'inode')));
  const sockets = valuesOf(listing, 'socket').flatMap((line) => {
    const [inode = '', state, local = '', remote = ''] = line.split(' ');
    if (!inodes.has(inode)) return [];
    return { isListening: state === LISTENING, local: parseAddress(local), remote: parseAddress(remote) };
  });
  return { sockets, hasServer: servers.length > 0, hiddenUsers: [...new Set(valuesOf(listing, 'hidden'))] };
}

function parseAddress(text: string): ServerAddress {
  const { host, port } = parseKernelSocket(text);
  return { host: host.replace(/[[\]]/g, ''), port };
}

function isVisibleServer(process: string): boolean {
  if (valuesOf(process, 'hidden').length > 0) return false;
  return valuesOf(process, 'log').length > 0 || valuesOf(process, 'process').some(isServerCommand);
}
