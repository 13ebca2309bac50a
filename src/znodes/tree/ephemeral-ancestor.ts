/** Lets a plan or a dry run find out that a znode would be below an ephemeral one, which the servers reject. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Stat } from '../../zookeeper/index.js';

/** Throws `conflict` if `stat`, which is that of `ancestor`, shows that `path` cannot be created. */
export function checkAncestor(path: string, ancestor: string, stat: Stat | 'denied' | null): void {
  if (stat === null || stat === 'denied' || stat.kind !== 'ephemeral') return;
  const reason = `"${ancestor}" is ephemeral and cannot have children`;
  throw new ZkdError('conflict', `Znode "${path}" cannot be created: ${reason}`, {
    suggestions: [cmd`zkd znode stat ${ancestor}`],
    details: { reason: 'no-children-for-ephemerals', path },
  });
}
