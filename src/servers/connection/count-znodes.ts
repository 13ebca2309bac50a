/** Finds the number of znodes on a server without making it scan them. */
import { hasReason } from '../../errors.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';
import { parseServerStatus } from '../../zookeeper/index.js';
import type { ConnectedSession } from './open-sessions.js';

const PROBE_TIMEOUT_MS = 2000;

/**
 * Returns about how many znodes the server has, including those outside the chroot. Returns null if that is unknown, or
 * if the server cannot count.
 */
export async function countServerZnodes(connected: ConnectedSession, signal: AbortSignal): Promise<number | null> {
  const { session } = connected;
  // The root of a chroot is an ordinary znode, for which the server would scan.
  if (session.chroot !== null) return readNodeCount(connected, signal);
  try {
    return await session.countBelow('/');
  } catch (error) {
    if (!hasReason(error, 'no-auth')) throw error;
    logIgnoredError('"srvr" reports the number of znodes without a login', error);
    return readNodeCount(connected, signal);
  }
}

async function readNodeCount({ connection }: ConnectedSession, signal: AbortSignal): Promise<number | null> {
  for (const address of connection.addresses) {
    const response = await connection
      .probe(address, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS, signal })
      .catch(ignoreError('Another server may report the number of znodes'));
    signal.throwIfAborted();
    if (response !== undefined) return parseServerStatus(response).nodeCount;
  }
  return null;
}
