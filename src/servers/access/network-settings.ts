/** Finds a server's id, its client ports and the members in its configuration files. Pure. */
import type { ServerList } from '../../zookeeper/index.js';
import type { ServerSetup } from './server-setup.js';

export interface NetworkSettings {
  readonly serverId: number | null;
  readonly servers: ServerList;
  readonly plainPort: number | undefined;
  readonly tlsPort: number | undefined;
}

export function toNetworkSettings({ settings, members: servers, myId }: ServerSetup): NetworkSettings {
  const serverId = myId ?? null;
  const ownLine = serverId === null ? undefined : servers.get(serverId);
  const portOf = (key: string): number | undefined => Number(settings.get(key)) || undefined;
  const plainPort = portOf('clientPort') ?? ownLine?.clientPort ?? findCommonPort(servers, 'clientPort');
  const tlsPort = portOf('secureClientPort') ?? ownLine?.tlsPort ?? findCommonPort(servers, 'tlsPort');
  return { serverId, servers, plainPort, tlsPort };
}

function findCommonPort(servers: ServerList, kind: 'clientPort' | 'tlsPort'): number | undefined {
  const [port, ...others] = new Set(Array.from(servers.values(), (server) => server[kind]));
  return others.length === 0 ? port : undefined;
}

/** Returns the port to connect to. With port unification, the plain port also accepts TLS. */
export const selectClientPort = ({ plainPort, tlsPort }: NetworkSettings, usesTls: boolean): number | undefined =>
  usesTls ? (tlsPort ?? plainPort) : (plainPort ?? tlsPort);
