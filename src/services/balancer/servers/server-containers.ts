/**
 * Matches servers with the containers that have their addresses. Containers may swap addresses in a restart, and a
 * request must not reach a container of another service. The engine knows the current addresses, whereas a record or a
 * slot may still have an earlier one.
 */
import { isIP } from 'node:net';
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { addressHolders, type AddressHolders, type AddressedRegistration } from '../../registry/index.js';
import type { Hosts } from './hosts.js';
import { instanceKey, serverKey, type Server } from './servers.js';

/** The length of the short container ids, which containers can resolve as host names. */
const SHORT_ID_LENGTH = 12;

export const shortIdOf = (id: string): string => id.slice(0, SHORT_ID_LENGTH);

/** Identifies a server whatever its address is. */
export const containerKey = ({ container, port }: Pick<Server, 'container' | 'port'>): string => `${container}:${port}`;

export class ServerContainers {
  readonly #network: string;
  readonly #holders: AddressHolders;
  readonly #byShortId: ReadonlyMap<string, ContainerSummary>;

  constructor(containers: readonly ContainerSummary[], network: string) {
    this.#network = network;
    this.#holders = addressHolders(containers, new Set([network]));
    this.#byShortId = new Map(containers.map((container) => [shortIdOf(container.id), container]));
  }

  /** Returns the short id of the container whose network this container uses. That is usually its own id. */
  networkOwnerOf(id: string): string {
    const networkMode = this.#byShortId.get(shortIdOf(id))?.networkMode ?? '';
    return shortIdOf(/^container:(.+)/.exec(networkMode)?.[1] ?? id);
  }

  /** Whether the container is connected to a network other than the balancer's. */
  hasOtherNetworks(id: string): boolean {
    const networks = this.#byShortId.get(shortIdOf(id))?.networks ?? [];
    return networks.some(({ name }) => name !== this.#network);
  }

  /** Returns the server with the current address of its container. If there is none, the server keeps its last one. */
  locate(server: Server): Server {
    if (server.container === undefined || server.isFixed) return server;
    const address = this.#findAddress(server.container);
    return { ...server, address: address ?? server.address, isDetached: address === undefined };
  }

  /**
   * Corrects the records from before a restart: an instance that is one of the `present` servers gets the current
   * address of its container.
   */
  relocate(instances: readonly AddressedRegistration[], present: readonly Server[]): AddressedRegistration[] {
    const presentKeys = new Set(present.map(containerKey));
    return instances.map((instance) => {
      if (instance.container === null) return instance;
      const container = this.networkOwnerOf(instance.container.id);
      const isPresent = presentKeys.has(containerKey({ container, port: instance.port }));
      if (!isPresent || this.#isReachedOtherwise(container, instance)) return instance;
      return { ...instance, address: this.#findAddress(container) ?? instance.address };
    });
  }

  /** Whether a record deliberately has another address: a host name, a published port, or that on another network. */
  #isReachedOtherwise(shortId: string, { address, port }: AddressedRegistration): boolean {
    const { networks = [], ports = [] } = this.#byShortId.get(shortId) ?? {};
    if (isIP(address) !== 4 || networks.some((network) => network.address === address)) return true;
    return this.#holders.find(address) === undefined && ports.some(({ hostPort }) => hostPort === port);
  }

  #findAddress(shortId: string): string | undefined {
    const address = this.#byShortId.get(shortId)?.networks.find(({ name }) => name === this.#network)?.address ?? '';
    // After the engine was killed, it still reports the old addresses of containers that have exited.
    return this.#holders.find(address)?.startsWith(shortId) ? address : undefined;
  }

  /** Drops the instances whose address now belongs to another container, because their records are out of date. */
  withoutOutdated(instances: readonly AddressedRegistration[]): AddressedRegistration[] {
    return instances.filter(
      ({ address, container }) => container === null || !this.#holders.isHeldByOther(address, container.id),
    );
  }

  /** Whether the server's address now belongs to another container, or no longer to its own. */
  isOutdated({ address, container }: Server): boolean {
    if (container === undefined) return false;
    return this.#holders.isHeldByOther(address, container) || this.#hasLeft(address, container);
  }

  /** Whether the container runs without this address. After a network is removed, any other can get its addresses. */
  #hasLeft(address: string, shortId: string): boolean {
    const container = this.#byShortId.get(shortId);
    return container?.state === 'running' && container.networks.every((network) => network.address !== address);
  }

  /**
   * Adds to each server the id of the container that has its address. If no running container has that address, the
   * server keeps the id that it has in `before`, unless its record names another container. A server follows the
   * container only if a record names it.
   */
  identify(
    servers: readonly Server[],
    before: readonly Server[],
    instances: readonly AddressedRegistration[],
    hosts: Hosts,
  ): Server[] {
    const known = new Map(before.map((server) => [serverKey(server), server.container]));
    const named = new Map<string, string[]>();
    for (const instance of instances) {
      if (instance.container === null) continue;
      const key = instanceKey(instance, hosts);
      const id = this.networkOwnerOf(instance.container.id);
      named.getOrInsert(key, []).push(id);
      if (id !== known.get(key)) known.delete(key);
    }
    return servers.map((server) => {
      const key = serverKey(server);
      const holder = this.#holders.find(server.address);
      const container = holder ? shortIdOf(holder) : known.get(key);
      const isFixed = !named.get(key)?.some((id) => id === container);
      return this.locate({ ...server, container, isFixed });
    });
  }
}

/** Reads the addresses of the containers on the balancer's network, with one request to the engine. */
export async function findServerContainers(engine: Engine, network: string): Promise<ServerContainers> {
  return new ServerContainers(await engine.listContainers({}), network);
}
