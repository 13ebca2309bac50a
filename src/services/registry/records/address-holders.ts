/**
 * Finds out which container currently has an address. Containers get their addresses when they start, so they may swap
 * addresses in a restart, while their records still contain the old ones. Pure.
 */
import type { ContainerSummary } from '../../../engine/index.js';

type NetworkedContainer = Pick<ContainerSummary, 'id' | 'state' | 'networks' | 'networkMode'>;

export interface AddressHolders {
  /** Returns the id of the container with this address. */
  find(address: string): string | undefined;
  /** Returns whether the address belongs to a container other than this one. */
  isHeldByOther(address: string, containerId: string): boolean;
}

const hasAddress = ({ state }: NetworkedContainer): boolean => state === 'running' || state === 'paused';

/** Indexes the containers by their addresses on the named `networks`, or on all networks by default. */
export function addressHolders(
  containers: readonly NetworkedContainer[],
  networks?: ReadonlySet<string>,
): AddressHolders {
  const holders = new Map<string, string>();
  // After the engine was killed, it still reports the old addresses of containers that have exited.
  for (const container of containers.filter(hasAddress)) {
    for (const { name, address } of container.networks) {
      const isIncluded = networks?.has(name) ?? true;
      if (isIncluded && address !== '') holders.set(address, container.id);
    }
  }
  // A container that shares the network of another one also has its address.
  const sharingIds = containers.filter(({ networkMode }) => networkMode.startsWith('container:')).map(({ id }) => id);
  return {
    find: (address) => holders.get(address),
    isHeldByOther(address, containerId) {
      const holder = holders.get(address);
      if (holder === undefined || holder.startsWith(containerId)) return false;
      return !sharingIds.some((id) => id.startsWith(containerId));
    },
  };
}
