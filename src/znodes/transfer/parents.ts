/** Finds the parents that must be created before a tree can be written. */
import { parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { checkAncestor } from '../tree/ephemeral-ancestor.js';
import { readStat } from '../tree/removal-guard.js';
import { listPathsToRoot } from '../tree/secrecy.js';
import { inheritAcl } from './inherit-acl.js';
import { readAcl } from './parent-access.js';
import { finalAclOf, isTemporaryAcl } from './temporary-acl.js';

/** A parent that has to be created, as a persistent znode without data. */
export interface MissingParent {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  /** The sequence counter that it must get. Absent if it is 0 or unknown. */
  readonly nextSequence?: number;
}

type Acl = readonly AclEntry[];

/** Returns the ACL that a parent has in the source, or undefined if it inherits one in the target. */
export type ParentAcl = (path: string) => Promise<Acl | undefined> | Acl | undefined;

/** Returns the sequence counter that a parent has in the source, if that is known. */
export type ParentCounter = (path: string) => number | undefined;

/**
 * Returns the parents of `target` that are missing or still have a temporary ACL from an interrupted run, top down.
 * Rejects with `conflict` if a parent is ephemeral.
 */
export async function findMissingParents(
  session: ZooKeeperSession,
  target: string,
  aclOf: ParentAcl,
  nextSequenceOf?: ParentCounter,
): Promise<MissingParent[]> {
  // The root can be missing only if it is a chroot.
  const candidates = listPathsToRoot(target)
    .slice(1)
    .filter((path) => path !== '/' || session.chroot !== null);
  const missing: MissingParent[] = [];
  for (const path of candidates.toReversed()) {
    const stat = await readStat(session, path);
    checkAncestor(target, path, stat);
    const acl = stat
      ? await readUnfinishedAcl(session, path)
      : ((await aclOf(path)) ?? (await inheritFrom(missing.at(-1), session, path)));
    if (acl === undefined) continue;
    const nextSequence = nextSequenceOf?.(path) ?? 0;
    missing.push({ path, acl: finalAclOf(acl), ...(nextSequence > 0 && { nextSequence }) });
  }
  return missing;
}

/** `above` is the last parent that has to be written. The session cannot read its ACL yet. */
function inheritFrom(above: MissingParent | undefined, session: ZooKeeperSession, path: string): Promise<Acl> | Acl {
  return above?.path === parentPath(path) ? above.acl : inheritAcl(session, path);
}

async function readUnfinishedAcl(session: ZooKeeperSession, path: string): Promise<Acl | undefined> {
  const found = await readAcl(session, path);
  return found && isTemporaryAcl(found.acl, 'above') ? found.acl : undefined;
}
