/** Keeps a copy, a move or a restore from making a secret readable. */
import { ZkdError } from '../../errors.js';
import { advice, type Advice } from '../../runtime/text/suggestion.js';
import { isWorldReadable, parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { isSecret } from '../secret-filter.js';

export function exposureError(path: string, reason: string, command: Advice, notes: readonly string[] = []): ZkdError {
  return new ZkdError('refused', `This would make the secret data of "${path}" readable by everyone: ${reason}`, {
    details: { path, override: null },
    suggestions: ['If that is what you want, use the command:', advice`${command}`, ...notes],
  });
}

/** Whether everything below the parent of a path is secret. */
export async function hasClosedAncestor(session: ZooKeeperSession, path: string): Promise<boolean> {
  const parent = parentPath(path);
  return parent !== null && isSecret(session, parent);
}

/** Whether giving a znode this ACL would end the protection of its data, and of the data below it. */
export async function wouldOpen(session: ZooKeeperSession, path: string, acl: readonly AclEntry[]): Promise<boolean> {
  return isWorldReadable(acl) && (await isSecret(session, path)) && !(await hasClosedAncestor(session, path));
}

/**
 * Rejects if a tree is secret where it is, but would not be at the target. Its znodes keep their ACLs, so this happens
 * only if it leaves a closed parent. `acl` is the ACL that its root will get.
 */
export async function checkTransfer(
  session: ZooKeeperSession,
  { from, to, acl }: { readonly from: string; readonly to: string; readonly acl: readonly AclEntry[] },
  command: Advice,
): Promise<void> {
  await session.sync('/');
  if (!isWorldReadable(acl) || !(await isSecret(session, from)) || (await hasClosedAncestor(session, to))) return;
  throw exposureError(from, `only the ACL of a parent protects it, and "${to}" has no such parent`, command);
}
