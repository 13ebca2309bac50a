/**
 * Matches servers with the containers that have their addresses. After a restart, containers may have each other's, and
 * a request must not reach a container of another service.
 */
import type { Engine } from '../../engine/index.js';
import { addressHolders, type AddressHolders, type AddressedRegistration } from '../../registry/index.js';
import { serverKey, type Server } from './servers.js';

/** Length of the ids by which containers find each other. */
const SHORT_ID_LENGTH = 12;

export class ServerContainers {
  readonly #holders: AddressHolders;

  constructor(holders: AddressHolders) {
    this.#holders = holders;
  }

  /** The instances that are at their address. A record may be older than the addresses of the containers. */
  withoutOutdated(instances: readonly AddressedRegistration[]): AddressedRegistration[] {
    return instances.filter(
      ({ address, container }) => container === null || !this.#holders.isHeldByOther(address, container.id),
    );
  }

  /** Keys of the servers whose address another container has now. */
  listTakenKeys(servers: readonly Server[]): string[] {
    return servers
      .filter(({ address, container }) => container !== undefined && this.#holders.isHeldByOther(address, container))
      .map(serverKey);
  }

  /** Adds the container to each registered server. One that does not run at the moment is known from `before`. */
  identify(servers: readonly Server[], before: readonly Server[]): Server[] {
    const known = new Map(before.map((server) => [serverKey(server), server.container]));
    return servers.map((server) => ({
      ...server,
      container: this.#holders.find(server.address)?.slice(0, SHORT_ID_LENGTH) ?? known.get(serverKey(server)),
    }));
  }
}

/** Takes one request. `network`: that of the balancer. */
export async function findServerContainers(engine: Engine, network: string): Promise<ServerContainers> {
  return new ServerContainers(addressHolders(await engine.listContainers({}), new Set([network])));
}
