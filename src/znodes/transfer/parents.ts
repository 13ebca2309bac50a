/** Finds the parents that must be created before a tree can be written. */
import { parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { readStat } from '../tree/removal-guard.js';

/** A parent is created persistent and without data. */
export interface MissingParent {
  readonly path: string;
  readonly acl: readonly AclEntry[];
}

export type ParentAcl = (path: string) => Promise<readonly AclEntry[]> | readonly AclEntry[];

/** Returns the parents of `target` that do not exist, the topmost first. */
export async function findMissingParents(
  session: ZooKeeperSession,
  target: string,
  aclOf: ParentAcl,
): Promise<MissingParent[]> {
  const missing: MissingParent[] = [];
  for (let path = parentPath(target); path !== null; path = parentPath(path)) {
    // The root can be missing only if it is a chroot.
    if (path === '/' && session.chroot === null) break;
    if ((await readStat(session, path)) !== null) break;
    missing.unshift({ path, acl: await aclOf(path) });
  }
  return missing;
}
