/** Reads how a server's machine sees the network. It connects to none of the listed hosts. */
import { isIPv6, SocketAddress } from 'node:net';
import type { ServerList } from '../../zookeeper/index.js';
import { ifAvailable, parseKernelSocket, runScript, type ServerAccess } from '../access/index.js';
import READ_NETWORK_SCRIPT from './read-network.sh';

export interface NetworkView {
  /** The IP addresses of the machine. */
  readonly addresses: readonly string[];
  /** The IP addresses of the listed hosts. A host is left out if its lookup got no response. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
  /** The IP addresses with which the machine has a connection on a port of the member list. */
  readonly peers: readonly string[];
}

/** Returns the one spelling in which a name or an IP address is compared. */
export function normalizeHost(host: string): string {
  const bare = host.toLowerCase().replaceAll(/^\[|\]$|\.$/g, '');
  return isIPv6(bare) ? new SocketAddress({ address: bare, family: 'ipv6' }).address : bare;
}

export async function readNetworkView(
  access: ServerAccess,
  ...lists: readonly ServerList[]
): Promise<NetworkView | undefined> {
  const lines = lists.flatMap((members) => [...members.values()]);
  const hosts = new Set(lines.flatMap(({ host }) => host ?? []));
  const output = ifAvailable(await runScript(access, READ_NETWORK_SCRIPT, ['zkd', ...hosts]));
  if (output === undefined) return undefined;
  const rows = output.split('\n').map((row) => row.trim().split(' '));
  const select = (kind: string): string[][] => rows.filter(([first]) => first === kind).map(([, ...words]) => words);
  const ports = new Set(lines.flatMap(({ quorumPort, electionPort }) => [quorumPort, electionPort]));
  const connections = select('connection')
    .map((ends) => ends.map(parseKernelSocket))
    .filter((ends) => ends.some(({ port }) => ports.has(port)));
  return {
    addresses: select('address').flat().map(normalizeHost),
    resolved: new Map(select('host').map(([host = '', ...found]) => [normalizeHost(host), found.map(normalizeHost)])),
    peers: connections.flatMap(([, remote]) => (remote ? normalizeHost(remote.host) : [])),
  };
}
