/** Finds the container of a target again during a delivery. Another container may have taken over its name. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { findOtherOwner, type RegistryIdentity } from '../../registry/index.js';

export interface Recipient {
  /** The container's name. If the container is replaced, the new container is found by the same name. */
  readonly container: string;
  /** The id of the container that had the name when it was selected. */
  readonly selectedId: string;
}

export interface RecipientQuery extends Recipient {
  /** Returns the ZooKeeper that delivers. It is not needed if `container` is an id. */
  readonly identify?: () => Promise<RegistryIdentity>;
}

/** Returns the container that has the name now, unless it is a new one that belongs to another ZooKeeper. */
export async function findRecipient(
  engine: Engine,
  { container: name, selectedId, identify }: RecipientQuery,
): Promise<ContainerDetails | undefined> {
  const container = await engine.findContainer(name);
  if (!container || container.id === selectedId || !identify) return container;
  const owner = await findOtherOwner(container, await identify(), engine);
  return owner === undefined ? container : undefined;
}
