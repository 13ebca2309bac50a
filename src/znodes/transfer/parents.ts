/** Finds the parents that must be created before a tree can be written. */
import { parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { readStat } from '../tree/removal-guard.js';
import { readAcl } from './parent-access.js';
import { finalAclOf, isTemporaryAcl } from './temporary-acl.js';

/** A parent that has to be created, as a persistent znode without data. */
export interface MissingParent {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  /** The sequence counter that it must get. Absent if it is 0 or unknown. */
  readonly nextSequence?: number;
}

export type ParentAcl = (path: string) => Promise<readonly AclEntry[]> | readonly AclEntry[];

/** Returns the parents of `target` that are missing or still have a temporary ACL from an interrupted run, top down. */
export async function findMissingParents(
  session: ZooKeeperSession,
  target: string,
  aclOf: ParentAcl,
  nextSequenceOf: (path: string) => number | undefined = () => undefined,
): Promise<MissingParent[]> {
  const missing: MissingParent[] = [];
  for (let path = parentPath(target); path !== null; path = parentPath(path)) {
    // The root can be missing only if it is a chroot.
    if (path === '/' && session.chroot === null) break;
    const exists = (await readStat(session, path)) !== null;
    const acl = exists ? await readUnfinishedAcl(session, path) : await aclOf(path);
    // Keep looking further up: parents get their final ACLs from the bottom up, so a higher one may still lack its own.
    if (acl === undefined) continue;
    const nextSequence = nextSequenceOf(path) ?? 0;
    missing.unshift({ path, acl: finalAclOf(acl), ...(nextSequence > 0 && { nextSequence }) });
  }
  return missing;
}

async function readUnfinishedAcl(session: ZooKeeperSession, path: string): Promise<readonly AclEntry[] | undefined> {
  const found = await readAcl(session, path);
  return found && isTemporaryAcl(found.acl, 'above') ? found.acl : undefined;
}
