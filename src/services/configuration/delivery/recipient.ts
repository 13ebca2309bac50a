/** Finds the container of a target again during a delivery. Another container may have taken over its name. */
import type { ContainerDetails, ContainerSummary, Engine } from '../../../engine/index.js';
import { ownerOf } from '../../registry/index.js';

export interface Recipient {
  /** The container's name. If the container is replaced, the new container is found by the same name. */
  readonly container: string;
  /** The managed ensemble to which the container belonged when it was selected. */
  readonly cluster: string | undefined;
}

/** Uses only the labels, because a listing has no variables and must give the same result as an inspection. */
export const clusterOf = (container: ContainerSummary): string | undefined =>
  ownerOf({ ...container, env: undefined }).cluster;

/** Returns the container that has the name now, unless it belongs to another ensemble than the selected one did. */
export async function findRecipient(engine: Engine, recipient: Recipient): Promise<ContainerDetails | undefined> {
  const container = await engine.findContainer(recipient.container);
  const cluster = container && clusterOf(container);
  return cluster === undefined || cluster === recipient.cluster ? container : undefined;
}
