/** The ancestors of an exported or copied tree. Their ACLs may be all that protects its data. */
import { ZkdError } from '../../errors.js';
import {
  isUnmaskedAcl,
  isWorldReadable,
  nextSequenceOf,
  type AclEntry,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { readStat } from '../tree/removal-guard.js';
import { listPathsToRoot, readAcl } from '../tree/secrecy.js';
import type { SourceParent } from './record-format.js';
import { finalAclOf, isOpenToEverybody } from './temporary-acl.js';

/** Returns all ancestors from the top down. */
export function readSourceParents(session: ZooKeeperSession, root: string): Promise<SourceParent[]> {
  const paths = listPathsToRoot(root).slice(1).toReversed();
  return Promise.all(paths.map((path) => readSourceParent(session, path)));
}

/** If the parent is missing, so is the root, and the reader of the tree reports that. */
async function readSourceParent(session: ZooKeeperSession, path: string): Promise<SourceParent> {
  const [acl, stat] = await Promise.all([readAcl(session, path), readStat(session, path)]);
  const nextSequence = stat === null || stat === 'denied' ? 0 : nextSequenceOf(stat);
  return { path, acl: acl ? finalAclOf(acl) : null, nextSequence };
}

export const findSourceCounter = (parents: readonly SourceParent[], path: string): number | undefined =>
  parents.find((candidate) => candidate.path === path)?.nextSequence;

/**
 * Returns the ACL that a path has in the source, unless the source has no ACL to keep. Throws `refused` if it hides
 * data, and cannot be copied.
 */
export function findSourceAcl(parents: readonly SourceParent[], path: string): readonly AclEntry[] | undefined {
  const parent = parents.find((candidate) => candidate.path === path);
  if (!parent || parents.every(({ acl }) => acl && isOpenToEverybody(acl))) return undefined;
  if (parent.acl && isUnmaskedAcl(parent.acl)) return parent.acl;
  // Such an ACL hides nothing, and only its admins could copy it.
  if (parent.acl && isWorldReadable(parent.acl)) return undefined;
  const message = `The missing parent "${path}" is protected in the source, but zkd could not read all of its ACL`;
  throw new ZkdError('refused', message, {
    details: { path, override: '--ignore-acl' },
    suggestions: [
      `Create "${path}" first, with "znode create" and --acl`,
      '--ignore-acl, which opens all new znodes to everyone',
    ],
  });
}
