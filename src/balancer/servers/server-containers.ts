/**
 * Matches servers with the containers that have their addresses. Containers may swap addresses in a restart, and a
 * request must not reach a container of another service.
 */
import type { Engine } from '../../engine/index.js';
import { addressHolders, type AddressHolders, type AddressedRegistration } from '../../registry/index.js';
import { serverKey, type Server } from './servers.js';

/** The length of the short container ids, which containers can resolve as host names. */
const SHORT_ID_LENGTH = 12;

export class ServerContainers {
  readonly #holders: AddressHolders;

  constructor(holders: AddressHolders) {
    this.#holders = holders;
  }

  /** Drops the instances whose address now belongs to another container, because their records are out of date. */
  withoutOutdated(instances: readonly AddressedRegistration[]): AddressedRegistration[] {
    return instances.filter(
      ({ address, container }) => container === null || !this.#holders.isHeldByOther(address, container.id),
    );
  }

  /** Returns the keys of the servers whose address now belongs to another container. */
  listTakenKeys(servers: readonly Server[]): string[] {
    return servers
      .filter(({ address, container }) => container !== undefined && this.#holders.isHeldByOther(address, container))
      .map(serverKey);
  }

  /**
   * Adds to each server the id of the container that has its address. If no running container has that address, the
   * server keeps the id that it has in `before`.
   */
  identify(servers: readonly Server[], before: readonly Server[]): Server[] {
    const known = new Map(before.map((server) => [serverKey(server), server.container]));
    return servers.map((server) => ({
      ...server,
      container: this.#holders.find(server.address)?.slice(0, SHORT_ID_LENGTH) ?? known.get(serverKey(server)),
    }));
  }
}

/** Reads the addresses of the containers on the balancer's network, with one request to the engine. */
export async function findServerContainers(engine: Engine, network: string): Promise<ServerContainers> {
  return new ServerContainers(addressHolders(await engine.listContainers({}), new Set([network])));
}
