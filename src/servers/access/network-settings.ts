/** Finds a server's id, its client ports and the members in its configuration files. Pure. */
import { parseServerConfiguration, type ServerList } from '../../zookeeper/index.js';
import type { ProcessFacts } from './process-facts.js';

export interface NetworkSettings {
  readonly serverId: number | null;
  readonly servers: ServerList;
  readonly plainPort: number | undefined;
  readonly tlsPort: number | undefined;
}

export function toNetworkSettings({ settings }: Pick<ProcessFacts, 'settings'>): NetworkSettings {
  const lines = Array.from(settings, ([key, value]) => `${key.replace(/^configured /, '')}=${value}`);
  const { servers } = parseServerConfiguration(lines.join('\n'));
  const myId = settings.get('myid');
  const serverId = myId ? Number(myId) : null;
  const ownLine = serverId === null ? undefined : servers.get(serverId);
  const portOf = (key: string): number | undefined => Number(settings.get(key)) || undefined;
  const plainPort = portOf('clientPort') ?? ownLine?.clientPort;
  return { serverId, servers, plainPort, tlsPort: portOf('secureClientPort') };
}
