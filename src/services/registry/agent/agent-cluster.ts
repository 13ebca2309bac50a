/**
 * Stores the name of an agent's ensemble in ZooKeeper, so that the web UI and earlier releases know which containers
 * the agent skips.
 */
import { hasCode, hasReason } from '../../../errors.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/**
 * Reads the name of the agent's ensemble from the znode below which the agents queue for their lease. Returns undefined
 * if no agent has run, or if the agent did not know the name.
 */
export async function readAgentCluster(session: ZooKeeperSession, leasePath: string): Promise<string | undefined> {
  try {
    const cluster = parseStoredObject((await session.get(leasePath)).data)?.['cluster'];
    return typeof cluster === 'string' ? cluster : undefined;
  } catch (error) {
    if (hasReason(error, 'no-node') || hasCode(error, 'denied')) return undefined;
    throw error;
  }
}

/** Stores the name of the agent's ensemble, if the session has the permission to do so. */
export async function writeAgentCluster(
  session: ZooKeeperSession,
  leasePath: string,
  cluster: string | undefined,
): Promise<void> {
  if ((await readAgentCluster(session, leasePath)) === cluster) return;
  await session.set(leasePath, Buffer.from(JSON.stringify({ cluster }))).catch(
    ignoreError('The agent can register containers without storing the name of its ensemble', {
      only: (error) => hasCode(error, 'denied'),
    }),
  );
}
