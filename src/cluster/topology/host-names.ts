/** Resolves host names on this machine, with a timeout. */
import { isIP } from 'node:net';
import { resolveHost } from '../../runtime/resolve-host.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';

/** The timeout for a lookup, so that an unresponsive name server does not block a command. */
const LOOKUP_TIMEOUT_MS = 2000;

/** Returns the IP addresses of a host, or none if the lookup times out. */
const resolveAddresses = async (host: string): Promise<string[]> =>
  (await waitAtMost(LOOKUP_TIMEOUT_MS, resolveHost(host))) ?? [];

/** Returns whether a name resolves to this address on this machine. */
export const resolvesTo = async (name: string, address: string): Promise<boolean> =>
  (await resolveAddresses(name)).includes(address);

/**
 * Resolves a host name, because /etc/hosts accepts only addresses. If the lookup fails, returns the name unchanged, so
 * that the user sees which name did not resolve.
 */
export async function resolveIp(host: string): Promise<string> {
  if (isIP(host) !== 0) return host;
  const [address = host] = await resolveAddresses(host);
  return address;
}
