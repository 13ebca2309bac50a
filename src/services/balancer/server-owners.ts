/** Remembers which container was registered for each server, even after its record has disappeared. */
import type { ContainerObserver, RegistryView } from '../registry/index.js';
import { serverKey } from './servers/servers.js';

export class ServerOwners {
  readonly #observer: ContainerObserver;
  /** Maps current and former servers to the container ids in their records. */
  readonly #serverContainers = new Map<string, string>();
  /** Maps each address to the id of the container that was last registered with it. */
  readonly #addressOwners = new Map<string, string>();
  /** Ids of containers that exist or existed on this engine. */
  readonly #localContainers = new Set<string>();

  constructor(observer: ContainerObserver) {
    this.#observer = observer;
  }

  addLocalContainer(id: string): void {
    this.#localContainers.add(id);
  }

  addRecords({ instances }: RegistryView): void {
    for (const { record } of instances) {
      const { address, port, containerId } = record;
      if (address === null || port === null || containerId === null) continue;
      this.#serverContainers.set(serverKey({ address, port }), containerId);
      this.#addressOwners.set(address, containerId);
    }
  }

  /** Whether a container has an address with which another one was last registered. */
  hasTakenAddress(id: string): boolean {
    const networks = this.#observer.find(id)?.networks ?? [];
    return networks.some(({ address }) => (this.#addressOwners.get(address) ?? id) !== id);
  }

  /** Returns the ids of the containers on this engine that have exited or are being stopped, by their servers. */
  listStoppedServers(): ReadonlyMap<string, string> {
    const hasEnded = (id: string): boolean => this.#localContainers.has(id) && !this.#observer.isUp(id);
    return new Map([...this.#serverContainers].filter(([, id]) => hasEnded(id)));
  }

  /** Drops containers that are neither registered nor known to the engine any more. */
  prune(views: readonly RegistryView[]): void {
    const instances = views.flatMap((view) => view.instances);
    const registered = new Set(instances.map(({ record }) => record.containerId));
    for (const [key, id] of this.#serverContainers)
      if (!registered.has(id) && !this.#observer.find(id)) this.#serverContainers.delete(key);
    for (const [address, id] of this.#addressOwners) if (!registered.has(id)) this.#addressOwners.delete(address);
    const referenced = new Set([...this.#serverContainers.values(), ...this.#observer.ids]);
    for (const id of this.#localContainers) if (!referenced.has(id)) this.#localContainers.delete(id);
  }
}
