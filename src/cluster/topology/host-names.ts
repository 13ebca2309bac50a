/** Resolves host names on this machine, with a timeout. */
import { isIP } from 'node:net';
import { resolveHost } from '../../runtime/resolve-host.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';

/** A name server that does not answer must not hold up a command. */
const LOOKUP_TIMEOUT_MS = 2000;

/** Empty if no name server answers in time. */
const resolveAddresses = async (host: string): Promise<string[]> =>
  (await waitAtMost(LOOKUP_TIMEOUT_MS, resolveHost(host))) ?? [];

/** Whether this machine knows a host by its name. */
export const resolvesTo = async (name: string, address: string): Promise<boolean> =>
  (await resolveAddresses(name)).includes(address);

/**
 * Resolves a host name, because /etc/hosts accepts only addresses. Returns the name if that fails, so that the user
 * sees what is missing.
 */
export async function resolveIp(host: string): Promise<string> {
  if (isIP(host) !== 0) return host;
  const [address = host] = await resolveAddresses(host);
  return address;
}
