/**
 * Applies the rule of `secret-filter.ts` to a walk that reads data and ACLs, with fewer requests. As there, the ACLs of
 * the ancestors are read as soon as the data has arrived. A later check would miss a parent that has been opened in
 * the meantime. A znode's own ACL is read again only if the one that the walk has read does not belong to the data.
 */
import { isSecretUnder } from '../../znodes/index.js';
import { parentPath, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { hidesData, override, withoutData, withoutFilter } from '../secret-filter.js';

type AclReply = ReturnType<ZooKeeperSession['getAcl']>;

/** Returns a session for one walk, which hides what `filtered` hides. */
export function filterWalk(filtered: ZooKeeperSession): ZooKeeperSession {
  const original = withoutFilter(filtered);
  /** The walk requests the ACL of a znode before its data, or together with it. */
  const aclReplies = new Map<string, AclReply>();

  async function isSecretItself(path: string, { czxid, aversion }: Stat): Promise<boolean> {
    const reply = await aclReplies.get(path)?.catch(() => undefined);
    const isAclOfData = reply?.stat.czxid === czxid && reply.stat.aversion === aversion;
    return isAclOfData ? isSecretUnder([reply.acl]) : hidesData(original, path);
  }

  async function isSecret(path: string, stat: Stat): Promise<boolean> {
    const parent = parentPath(path);
    // The znodes whose data arrives together share the requests for their ancestors.
    const results = await Promise.all([isSecretItself(path, stat), parent !== null && hidesData(original, parent)]);
    return results.includes(true);
  }

  return override(filtered, {
    getAcl(path) {
      const reply = filtered.getAcl(path);
      aclReplies.set(path, reply);
      return reply;
    },
    async get(path, options) {
      try {
        const node = await original.get(path, options);
        return node.data.length > 0 && (await isSecret(path, node.stat)) ? withoutData(node) : node;
      } finally {
        aclReplies.delete(path);
      }
    },
  });
}
