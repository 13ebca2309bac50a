/** Writes an ACL that the user has asked for. */
import { hasReason, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { isOpenAcl, type AclEntry, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';

/** Sets the ACL. Rejects if that has left the znode open, because older releases of Keeper drop `world` entries. */
export async function writeAcl(
  session: ZooKeeperSession,
  path: string,
  acl: readonly AclEntry[],
  condition?: { readonly version?: number },
): Promise<Stat> {
  const stat = await session.setAcl(path, acl, condition);
  if (!session.isKeeper || isOpenAcl(acl)) return stat;
  const only = (error: unknown): boolean => hasReason(error, 'no-auth');
  const stored = await session.getAcl(path).catch(ignoreError('The new ACL is in effect', { only }));
  if (!stored || !isOpenAcl(stored.acl)) return stat;
  throw new ZkdError('failure', `ClickHouse Keeper has not stored this ACL, so "${path}" is now open to everyone`, {
    suggestions: ['Use an ACL with a digest entry'],
    details: { reason: 'unsupported', path },
  });
}
