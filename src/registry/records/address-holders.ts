/**
 * Finds out which container has an address now. Containers get their addresses when they start, so after a restart they
 * may have each other's, while records still tell the old ones. Pure.
 */
import type { ContainerSummary } from '../../engine/index.js';

type NetworkedContainer = Pick<ContainerSummary, 'id' | 'state' | 'networks' | 'networkMode'>;

export interface AddressHolders {
  /** The id of the container with this address. */
  find(address: string): string | undefined;
  /** Whether another container than this one has the address. */
  isHeldByOther(address: string, containerId: string): boolean;
}

const hasAddress = ({ state }: NetworkedContainer): boolean => state === 'running' || state === 'paused';

/** `networks`: the names of those to look at. Default: all. */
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
  // These have the address of the container whose network they share.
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
