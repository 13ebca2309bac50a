/** Recognizes a wait for a persistent znode whose name ends like a contender's. No session will release it. */
import { ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { QueueWait } from './queue-client.js';

/** Returns such a znode if the wait cannot end while it exists. */
export async function findPersistentHolder(
  session: ZooKeeperSession,
  { holder, before, permits }: QueueWait,
): Promise<string | undefined> {
  const holders = permits === undefined ? [holder] : before;
  const stats = await Promise.all(holders.map((node) => session.exists(node)));
  const persistent = holders.filter((_, index) => stats[index]?.ephemeralOwner === null);
  return persistent.length >= (permits ?? 1) ? persistent[0] : undefined;
}

export const describePersistentHolder = (path: string, node: string): string =>
  `"${path}" is blocked by the persistent znode "${node}", which nobody will release`;

export const persistentHolderError = (path: string, node: string): ZkdError =>
  new ZkdError('conflict', `${describePersistentHolder(path, node)}: its name ends like that of a contender`, {
    details: { path, holder: node },
    suggestions: [
      'Use another path for the lock, or remove that znode if nothing needs it',
      cmd`zkd znode stat ${node}`,
    ],
  });
