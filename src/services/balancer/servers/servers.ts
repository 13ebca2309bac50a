/** Converts registered instances to servers for HAProxy. Pure. */
import { isIP } from 'node:net';
import { hasAddress, selectEndpoints, type AddressedRegistration, type Registration } from '../../registry/index.js';
import { compare } from '../../../runtime/compare.js';

export interface Server {
  /** An IP address. */
  readonly address: string;
  readonly port: number;
  /** The weight, from 1 to 256. */
  readonly weight: number;
  /** The short id of the container with this address, if it is on the balancer's network. */
  readonly container?: string;
  /** Whether no record names that container, so that the server stays at its address if the container leaves it. */
  readonly isFixed?: boolean;
  /** Whether that container has stopped or left the network, so that `address` is only its last one. */
  readonly isDetached?: boolean;
}

export const serverKey = ({ address, port }: Pick<Server, 'address' | 'port'>): string =>
  isIP(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;

/** HAProxy's maximum weight. */
const MAX_WEIGHT = 256;

/**
 * Matches valid DNS and container host names. A record's address may be any text, and is looked up only if it matches.
 */
const HOST_NAME = /^[\w.-]{1,253}$/;

/**
 * Lists the host names among the addresses. HAProxy's socket accepts only IP addresses, so names are looked up first.
 */
export const hostNamesOf = (instances: readonly AddressedRegistration[]): string[] => [
  ...new Set(
    instances.map(({ address }) => address).filter((address) => isIP(address) === 0 && HOST_NAME.test(address)),
  ),
];

/**
 * Returns a service's usable and drained endpoints. Drained instances are included so that the balancer does not
 * mistake them for instances that the registry has lost, which it would keep in use for a while.
 */
export const selectBalanced = (registrations: readonly Registration[]): AddressedRegistration[] =>
  selectEndpoints(registrations.filter(hasAddress)).filter(({ usable, drained }) => usable || drained);

/** Returns the key of an instance's server. `addresses` maps host names to IP addresses. */
export const instanceKey = ({ address, port }: AddressedRegistration, addresses: ReadonlyMap<string, string>): string =>
  serverKey({ address: normalizeAddress(addresses.get(address) ?? address) ?? '', port });

export const listDrainedKeys = (
  instances: readonly AddressedRegistration[],
  addresses: ReadonlyMap<string, string>,
): string[] => instances.filter(({ drained }) => drained).map((instance) => instanceKey(instance, addresses));

export interface Servers {
  readonly servers: readonly Server[];
  /** Addresses that HAProxy cannot use: unknown hosts, and loopback addresses, which refer to HAProxy's container. */
  readonly leftOut: readonly string[];
}

/**
 * Returns the servers of a service without duplicates, sorted by address and port. `addresses` maps host names to IP
 * addresses. Weights are scaled in proportion if some are outside HAProxy's range.
 */
export function toServers(
  instances: readonly AddressedRegistration[],
  addresses: ReadonlyMap<string, string> = new Map(),
): Servers {
  const found = new Map<string, Server>();
  const leftOut: string[] = [];
  for (const instance of instances) {
    if (instance.drained) continue;
    const { address: host, port, weight } = instance;
    const address = normalizeAddress(isIP(host) === 0 ? (addresses.get(host) ?? '') : host);
    const isValidPort = Number.isInteger(port) && port >= 1 && port <= 65_535;
    if (address === undefined || !isValidPort) {
      leftOut.push(`${host}:${port}`);
      continue;
    }
    found.getOrInsert(serverKey({ address, port }), { address, port, weight });
  }
  const servers = [...found].sort(([a], [b]) => compare(a, b)).map(([, server]) => server);
  return { servers: scaleWeights(servers), leftOut };
}

/**
 * Formats an IP address as HAProxy prints it. Returns undefined if it is invalid or refers to HAProxy's own container,
 * because requests would then loop forever.
 */
function normalizeAddress(address: string): string | undefined {
  const family = isIP(address);
  if (family === 0 || /^(127|0)\./.test(address)) return undefined;
  if (family === 4) return address;
  const host = URL.parse(`http://[${address}]`)?.hostname.slice(1, -1) ?? '';
  const [, high, low] = /^::ffff:([\da-f]+):([\da-f]+)$/.exec(host) ?? [];
  if (high !== undefined && low !== undefined) return normalizeAddress(toDottedQuad(high, low));
  // If the first 96 bits are 0, the address is loopback, unspecified, or an obsolete form of an IPv4 address.
  return host === '' || /^::([\da-f]+(:[\da-f]+)?)?$/.test(host) ? undefined : host;
}

/** Converts the last two parts of an IPv6 address to an IPv4 address. */
const toDottedQuad = (...parts: readonly string[]): string =>
  parts.flatMap((part) => [parseInt(part, 16) >> 8, parseInt(part, 16) & 255]).join('.');

function scaleWeights(servers: readonly Server[]): readonly Server[] {
  if (servers.every(({ weight }) => Number.isInteger(weight) && weight >= 1 && weight <= MAX_WEIGHT)) return servers;
  const highestWeight = Math.max(...servers.map(({ weight }) => weight));
  // Divide first: the product of two large weights may overflow to infinity.
  return servers.map((server) => ({
    ...server,
    weight: Math.max(1, Math.round((server.weight / highestWeight) * MAX_WEIGHT)),
  }));
}
