/** Describes where zkd runs, and how it reaches an ensemble from there. Pure. */
import type { ContainerDetails, EngineEndpoint } from '../../engine/index.js';
import type { Advice } from '../../runtime/text/suggestion.js';

/** Where zkd and the engine run. */
export interface ClientLocation {
  readonly endpoint: EngineEndpoint;
  /** The container in which zkd itself runs, if any. */
  readonly ownContainer: ContainerDetails | undefined;
}

/** The network and the host address on which an ensemble is available. */
export interface PublishedEndpoint {
  /** The network its members are on. */
  readonly network: string;
  /** The host address on which its ports are published. */
  readonly bind: string;
  readonly swarm?: boolean;
}

export type Reachability =
  /** The members are reachable by their own names. */
  | { readonly kind: 'internal' }
  /** The members are reachable on their published ports, at this host. */
  | { readonly kind: 'published'; readonly host: string }
  /**
   * The members are not reachable. `host` is their address for other clients, and `remedy` is a command that makes them
   * reachable, if there is one.
   */
  | { readonly kind: 'none'; readonly host: string; readonly reason: string; readonly remedy: Advice | null };

/**
 * Whether this process shares the network of the engine's host, and so can use the addresses and ports published there.
 */
export function sharesHostNetwork({ endpoint, ownContainer }: ClientLocation): boolean {
  return (
    endpoint.remoteHost === null &&
    (ownContainer === undefined || ownContainer.networks.some(({ name }) => name === 'host'))
  );
}

/** Returns the networks on which zkd's own container has an address. Empty if zkd does not run in a container. */
export function attachedNetworks({ ownContainer }: ClientLocation): ContainerDetails['networks'] {
  return ownContainer?.networks.filter(({ address }) => address !== '') ?? [];
}

/** Returns the address at which zkd's container reaches the engine's host, if it has one. */
export const findGateway = (location: ClientLocation): string | undefined =>
  attachedNetworks(location).find(({ gateway }) => gateway !== undefined)?.gateway;
