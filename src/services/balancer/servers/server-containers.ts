/**
 * Matches servers with the containers that have their addresses. Containers may swap addresses in a restart, and a
 * request must not reach a container of another service.
 */
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { addressHolders, type AddressHolders, type AddressedRegistration } from '../../registry/index.js';
import { serverKey, type Server } from './servers.js';

/** The length of the short container ids, which containers can resolve as host names. */
const SHORT_ID_LENGTH = 12;

export class ServerContainers {
  readonly #holders: AddressHolders;
  readonly #running: readonly ContainerSummary[];

  constructor(containers: readonly ContainerSummary[], network: string) {
    this.#holders = addressHolders(containers, new Set([network]));
    this.#running = containers.filter(({ state }) => state === 'running');
  }

  /** Drops the instances whose address now belongs to another container, because their records are out of date. */
  withoutOutdated(instances: readonly AddressedRegistration[]): AddressedRegistration[] {
    return instances.filter(
      ({ address, container }) => container === null || !this.#holders.isHeldByOther(address, container.id),
    );
  }

  /** Returns the keys of the servers whose address now belongs to another container, or no longer to their own. */
  listOutdatedKeys(servers: readonly Server[]): string[] {
    const isOutdated = ({ address, container }: Server): boolean =>
      container !== undefined && (this.#holders.isHeldByOther(address, container) || this.#hasLeft(address, container));
    return servers.filter(isOutdated).map(serverKey);
  }

  /** Whether the container runs without this address. After a network is removed, any other can get its addresses. */
  #hasLeft(address: string, shortId: string): boolean {
    const container = this.#running.find(({ id }) => id.startsWith(shortId));
    return container !== undefined && container.networks.every((network) => network.address !== address);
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
  return new ServerContainers(await engine.listContainers({}), network);
}
