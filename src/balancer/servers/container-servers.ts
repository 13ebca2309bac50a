/** Recognizes the servers of one container. Pure. */
import type { Hosts } from './hosts.js';
import type { Server } from './servers.js';

export interface ServingContainer {
  readonly id: string;
  /** The addresses and ports at which the container is known to serve. An address may be a host name. */
  readonly endpoints: readonly Pick<Server, 'address' | 'port'>[];
}

/**
 * Returns whether the server has an endpoint of the container, or the balancer has stored the container's id for it.
 */
export function isServerOf({ id, endpoints }: ServingContainer, server: Omit<Server, 'weight'>, hosts: Hosts): boolean {
  if (server.container !== undefined && id.startsWith(server.container)) return true;
  return endpoints.some(
    ({ address, port }) => (hosts.get(address) ?? address) === server.address && port === server.port,
  );
}
