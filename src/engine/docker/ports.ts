/**
 * Converts ports between zkd's types and a Docker engine's JSON. Pure. Only IPv4 addresses are used, because a port
 * published on all addresses is listed twice, for IPv4 and for IPv6. Formats: Docker Engine API 1.41 (create, list,
 * inspect).
 */
import { compare } from '../../runtime/compare.js';
import type { ExposedPort, PortBinding } from '../engine.js';

type Nullable<T> = T | null | undefined;

/** The ports in an inspect response or a create request, by `<port>/<protocol>`. */
export type PortMap = Nullable<Record<string, Nullable<readonly { HostIp?: string; HostPort?: string }[]>>>;

/** The ports in a list response. */
export type ListedPorts = Nullable<readonly { IP?: string; PrivatePort: number; PublicPort?: number; Type: string }[]>;

/** Converts the ports to publish to the format of a create request. */
export function toPortMap(ports: readonly PortBinding[]): Record<string, { HostIp: string; HostPort: string }[]> {
  const map: Record<string, { HostIp: string; HostPort: string }[]> = {};
  for (const { containerPort, hostAddress, hostPort } of ports) {
    const key = `${containerPort}/tcp`;
    map[key] = [...(map[key] ?? []), { HostIp: hostAddress, HostPort: String(hostPort) }];
  }
  return map;
}

/** Returns the published ports of a listing. */
export function publishedPorts(listed: ListedPorts): PortBinding[] {
  const published = (listed ?? []).flatMap(({ IP, PrivatePort, PublicPort, Type }) =>
    Type === 'tcp' && PublicPort !== undefined && IP !== undefined
      ? [{ containerPort: PrivatePort, hostAddress: IP, hostPort: PublicPort }]
      : [],
  );
  return uniqueIpv4Bindings(published);
}

/** Returns the ports of an inspection that are published, or will be at the next start. */
export function toPortBindings(map: PortMap): PortBinding[] {
  const all = Object.entries(map ?? {}).flatMap(([key, hosts]) =>
    key.endsWith('/tcp')
      ? (hosts ?? []).map(({ HostIp, HostPort }) => ({
          containerPort: Number.parseInt(key, 10),
          hostAddress: HostIp || '0.0.0.0',
          hostPort: Number(HostPort ?? 0),
        }))
      : [],
  );
  return uniqueIpv4Bindings(all);
}

/** Returns all ports of an inspection, published or not, by `<port>/<protocol>`. */
export function exposedPorts(map: Nullable<Readonly<Record<string, unknown>>>): ExposedPort[] {
  const exposed = Object.entries(map ?? {}).flatMap(([key, hosts]) => {
    const [port = '', protocol = 'tcp'] = key.split('/');
    if (protocol !== 'tcp' && protocol !== 'udp') return [];
    const hostPorts = Array.isArray(hosts) ? (hosts as { HostIp?: string; HostPort?: string }[]) : [];
    const bindings = hostPorts.map(({ HostIp, HostPort }) => ({
      hostAddress: HostIp || '0.0.0.0',
      hostPort: Number(HostPort ?? 0),
    }));
    return [{ port: Number.parseInt(port, 10), protocol, bindings: ipv4Only(bindings) } as const];
  });
  return sortByPort(exposed);
}

/** Returns all ports of a listing, which has one entry for each binding. */
export function listedPorts(listed: ListedPorts): ExposedPort[] {
  const exposed = new Map<string, ExposedPort>();
  for (const { IP, PrivatePort: port, PublicPort, Type: protocol } of listed ?? []) {
    if (protocol !== 'tcp' && protocol !== 'udp') continue;
    const key = `${port}/${protocol}`;
    const known = exposed.get(key)?.bindings ?? [];
    const added = PublicPort !== undefined && IP !== undefined ? [{ hostAddress: IP, hostPort: PublicPort }] : [];
    exposed.set(key, { port, protocol, bindings: ipv4Only([...known, ...added]) });
  }
  return sortByPort([...exposed.values()]);
}

function ipv4Only(bindings: ExposedPort['bindings']): ExposedPort['bindings'] {
  return bindings.filter(({ hostAddress }) => !hostAddress.includes(':'));
}

function sortByPort(exposed: readonly ExposedPort[]): ExposedPort[] {
  return [...exposed].sort((a, b) => a.port - b.port || compare(a.protocol, b.protocol));
}

/** Returns each IPv4 binding once, sorted. A port that is published on all addresses is also listed for `::`. */
function uniqueIpv4Bindings(ports: readonly PortBinding[]): PortBinding[] {
  const ipv4 = ports.filter(({ hostAddress }) => !hostAddress.includes(':'));
  const key = ({ containerPort, hostAddress, hostPort }: PortBinding): string =>
    `${containerPort} ${hostAddress} ${hostPort}`;
  const unique = [...new Map(ipv4.map((port) => [key(port), port])).values()];
  return unique.sort((a, b) => a.containerPort - b.containerPort || a.hostPort - b.hostPort);
}
