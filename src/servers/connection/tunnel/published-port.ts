/** Finds out whether this machine reaches a container's server at its published port. */
import type { Engine } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { isLoopback } from '../../../runtime/loopback.js';
import {
  isWildcardHost,
  parseServerStatus,
  sendFourLetterWord,
  type Address,
  type ServerAddress,
} from '../../../zookeeper/index.js';
import type { ContainerServer } from '../../containers/index.js';

const PROBE_TIMEOUT_MS = 1000;

/** Returns where this machine would find the published client port. */
export function findPublishedAddress({ endpoint }: Engine, server: ContainerServer): ServerAddress | undefined {
  const { remoteHost } = endpoint;
  const binding = server.container.ports.find(({ containerPort }) => containerPort === server.port);
  if (!binding) return undefined;
  const { hostAddress, hostPort: port } = binding;
  if (hostAddress === '' || isWildcardHost(hostAddress)) return { host: remoteHost ?? '127.0.0.1', port };
  return remoteHost !== null && isLoopback(hostAddress) ? undefined : { host: hostAddress, port };
}

/**
 * Returns whether the published address leads to the same server as the relay. Another ZooKeeper can have that port if
 * the engine runs in a virtual machine, or behind a forwarded socket. Each query raises the server's count of packets,
 * so the count from the relay has to lie between two from the published port.
 */
export async function isSameServer(published: Address, relayed: Address): Promise<boolean> {
  let previous = -1;
  for (const address of [published, relayed, published]) {
    const response = await sendFourLetterWord(address, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS }).catch(
      ignoreError('The relay replaces the published port', { fallback: '' }),
    );
    const { received = -1 } = parseServerStatus(response);
    if (received <= previous) return false;
    previous = received;
  }
  return true;
}
