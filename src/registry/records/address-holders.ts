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
  const holders = new Map(
    // An engine that was killed still tells the old addresses of containers that ended.
    containers
      .filter(hasAddress)
      .flatMap(({ id, networks: own }) =>
        own
          .filter(({ name, address }) => address !== '' && (networks?.has(name) ?? true))
          .map(({ address }) => [address, id] as const),
      ),
  );
  // These have the address of the container whose network they share.
  const sharingIds = containers.filter(({ networkMode }) => networkMode.startsWith('container:')).map(({ id }) => id);
  return {
    find: (address) => holders.get(address),
    isHeldByOther(address, containerId) {
      const holder = holders.get(address);
      return (
        holder !== undefined &&
        !holder.startsWith(containerId) &&
        !sharingIds.some((guest) => guest.startsWith(containerId))
      );
    },
  };
}
