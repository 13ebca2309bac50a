/** Determines which of a balancer's servers belong to a given container. Pure. */
import type { Hosts } from './hosts.js';
import type { Server } from './servers.js';

export interface ServingContainer {
  readonly id: string;
  /** The known addresses and ports at which the container accepts requests. An address may be a host name. */
  readonly endpoints: readonly Pick<Server, 'address' | 'port'>[];
}

/**
 * Returns whether the server belongs to the container. It does if the balancer has stored the container's id for the
 * server, or if the server's address and port are one of the container's endpoints. The address of a
 * server whose container has stopped says nothing, because another container may have got it.
 */
export function isServerOf(
  { id, endpoints }: ServingContainer,
  server: Omit<Server, 'weight'> & { readonly isUnresolved?: boolean },
  hosts: Hosts,
): boolean {
  if (server.container !== undefined && id.startsWith(server.container)) return true;
  if (server.isDetached || server.isUnresolved) return false;
  return endpoints.some(
    ({ address, port }) => (hosts.get(address) ?? address) === server.address && port === server.port,
  );
}
