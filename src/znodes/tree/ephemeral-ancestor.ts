/** Lets a plan or a dry run find out that a znode would be below an ephemeral one, which the servers reject. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { parentPath, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { readStat } from './removal-guard.js';

/** Throws `conflict` if `stat`, which is that of `ancestor`, shows that `path` cannot be created. */
export function checkAncestor(path: string, ancestor: string, stat: Stat | 'denied' | null): void {
  if (stat === null || stat === 'denied' || stat.kind !== 'ephemeral') return;
  const reason = `"${ancestor}" is ephemeral and cannot have children`;
  throw new ZkdError('conflict', `Znode "${path}" cannot be created: ${reason}`, {
    suggestions: [cmd`zkd znode stat ${ancestor}`],
    details: { reason: 'no-children-for-ephemerals', path },
  });
}

/** Rejects with `conflict` if the nearest existing ancestor of a path is ephemeral. */
export async function checkNearestAncestor(session: ZooKeeperSession, path: string): Promise<void> {
  for (let ancestor = parentPath(path); ancestor !== null; ancestor = parentPath(ancestor)) {
    const stat = await readStat(session, ancestor);
    checkAncestor(path, ancestor, stat);
    if (stat !== null) return;
  }
}
