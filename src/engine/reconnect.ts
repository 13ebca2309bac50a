/** Reconnects containers whose network was removed and created again, as happens when an ensemble is recreated. */
import { hasReason } from '../errors.js';
import { explicitAliases } from './container-state.js';
import type { ContainerSummary, Engine } from './engine.js';

/** These networks cannot be removed, and engines list a container's attachment to them under different names. */
const BUILT_IN_NETWORKS = ['bridge', 'host', 'none'];

/** Whether a container was disconnected from the network that it was created on. `network` is a name or an id. */
export function hasLostNetwork({ networks }: Pick<ContainerSummary, 'networks'>, network: string | undefined): boolean {
  if (network === undefined || BUILT_IN_NETWORKS.includes(network)) return false;
  return !networks.some(({ name, id }) => name === network || id.startsWith(network));
}

/**
 * Starts a container on the network that has this name now. It keeps the aliases that it had on the removed one. If it
 * was disconnected, the engine has forgotten those, and it gets `aliases`.
 */
export async function startOnNetwork(
  engine: Engine,
  id: string,
  network: string,
  aliases?: readonly string[],
): Promise<void> {
  const container = await engine.findContainer(id);
  if (container && hasLostNetwork(container, network)) await engine.connectNetwork(network, id, aliases);
  try {
    await engine.startContainer(id);
  } catch (error) {
    if (!hasReason(error, 'no-such-network')) throw error;
    // A stopped container remembers the id of the removed network.
    await engine.connectNetwork(network, id, container && explicitAliases(container, network));
    await engine.startContainer(id);
  }
}
