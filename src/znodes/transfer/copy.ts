/** Copies a tree to another path or to another ensemble. */
import { hasReason, ZkdError } from '../../errors.js';
import { isUnmaskedAcl, OPEN_ACL, type AclEntry, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import type { WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';
import { readTree } from './read-tree.js';
import { absolutePath, isReserved, isWithin, relativePath } from '../tree/tree-path.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface TreeLocation {
  readonly session: ZooKeeperSession;
  readonly path: string;
}

interface ParentCallbacks {
  /** Called for a created parent that gets an open ACL, because its ACL in the source cannot be read completely. */
  readonly onOpenParent: (path: string) => void;
}

/**
 * Copies data, ACLs, kinds and times to live, but not versions and timestamps. Has the same guarantees as {@link
 * writeTree}. Not atomic: each node is copied in the state it has when it is read.
 */
export async function copyTree(
  from: TreeLocation,
  to: TreeLocation,
  options: WriteTreeOptions & Partial<ParentCallbacks>,
): Promise<WriteTreeResult> {
  await rejectOverlap(from, to, options.mode === 'mirror');
  if (isReserved(from.path, from.session.chroot))
    throw copyRefusedError(`Znode "${from.path}" cannot be copied: ZooKeeper keeps its own data there`, from, to);
  const { ephemerals = false, signal } = options;
  const records = readTree(from.session, from.path, { ephemerals: true, signal });
  const parentAcl = (path: string): Promise<readonly AclEntry[]> | readonly AclEntry[] => {
    const isParentOfSource = path !== from.path && isWithin(path, from.path);
    return isParentOfSource && options.ignoreAcl !== true ? readParentAcl(from, path, options) : OPEN_ACL;
  };
  return writeTree(to.session, to.path, records, { ...options, ephemerals, parentAcl });
}

/**
 * Reads the ACL of one of the source tree's parents, so that the parent with the same path in the target can get it. If
 * the ACL cannot be read completely, calls `onOpenParent` and returns an open ACL.
 */
async function readParentAcl(
  { session }: TreeLocation,
  path: string,
  { onOpenParent }: Partial<ParentCallbacks>,
): Promise<readonly AclEntry[]> {
  const isDenied = (error: unknown): boolean => hasReason(error, 'no-auth');
  const found = await session.getAcl(path).catch(ignoreError('The parent gets an open ACL', { only: isDenied }));
  if (found !== undefined && isUnmaskedAcl(found.acl)) return found.acl;
  onOpenParent?.(path);
  return OPEN_ACL;
}

/**
 * Rejects two kinds of overlap. A copy of a tree into its own subtree would never end. A mirror of a tree onto one of
 * its ancestors would remove the source.
 */
async function rejectOverlap(from: TreeLocation, to: TreeLocation, isMirror: boolean): Promise<void> {
  const source = pathWithChroot(from);
  const target = pathWithChroot(to);
  const isIntoSource = isWithin(source, target);
  if (!isIntoSource && !(isMirror && isWithin(target, source))) return;
  if (!(await isSameEnsemble(from, to))) return;
  if (isIntoSource) throw copyRefusedError(`Znode "${source}" cannot be copied into itself ("${target}")`, from, to);
  throw copyRefusedError(`A mirror of "${source}" in "${target}" would remove the original`, from, to);
}

/** Returns the path including the session's chroot. */
const pathWithChroot = ({ session, path }: TreeLocation): string => absolutePath(session.chroot ?? '/', path);

/**
 * Whether two locations with nested paths are in the same ensemble. It compares a node that both sessions can see. In
 * the same ensemble, both see the same creation zxid and time, even if their connection strings differ. Rejects with
 * `denied` if that node may not be read, and with `refused` if it does not exist.
 */
async function isSameEnsemble(from: TreeLocation, to: TreeLocation): Promise<boolean> {
  if (from.session === to.session) return true;
  // Copying a tree onto itself is harmless: it changes nothing.
  if (pathWithChroot(from) === pathWithChroot(to)) return false;
  const commonNode = await findCommonNode(from, to);
  // There is nothing to copy, and no node to compare.
  if (commonNode === undefined) return true;
  const statCommonNode = async ({ session }: TreeLocation): Promise<Stat | null> => {
    const path = relativePath(session.chroot ?? '/', commonNode);
    await session.sync(path);
    return session.exists(path);
  };
  const [sourceStat, targetStat] = await Promise.all([statCommonNode(from), statCommonNode(to)]);
  if (!sourceStat && !targetStat && (await from.session.exists(from.path)))
    throw notComparableError(commonNode, from, to);
  return sourceStat !== null && sourceStat.czxid === targetStat?.czxid && sourceStat.ctime === targetStat.ctime;
}

/**
 * Returns the deepest node on the path to both locations that both sessions can see. If that node is "/", returns one
 * of its children instead, because "/" has the same creation zxid and time in every ensemble.
 */
async function findCommonNode(from: TreeLocation, to: TreeLocation): Promise<string | undefined> {
  const source = pathWithChroot(from);
  const target = pathWithChroot(to);
  const outer = isWithin(source, target) ? source : target;
  // The three paths are nested, so the longest is the deepest.
  const paths = [outer, from.session.chroot ?? '/', to.session.chroot ?? '/'];
  const deepest = paths.reduce((longest, path) => (path.length > longest.length ? path : longest));
  if (deepest !== '/') return deepest;
  const { children } = await from.session.children('/');
  return children.map((name) => `/${name}`).find((path) => !isReserved(path, null));
}

/** Returns the error for a chroot that does not exist yet, so that the ensembles cannot be compared. */
function notComparableError(chroot: string, from: TreeLocation, to: TreeLocation): ZkdError {
  const reason = `zkd cannot tell whether the chroot "${chroot}", which does not exist yet, will be inside that znode`;
  return new ZkdError('refused', `Znode "${pathWithChroot(from)}" cannot be copied: ${reason}`, {
    details: { from: from.path, to: to.path, override: null },
    suggestions: [`Create "${chroot}" first, in the target ensemble`],
  });
}

function copyRefusedError(message: string, from: TreeLocation, to: TreeLocation): ZkdError {
  return new ZkdError('refused', message, { details: { from: from.path, to: to.path, override: null } });
}
