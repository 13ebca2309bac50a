/** Copies a tree to another path or to another ensemble. */
import { hasReason, ZkdError } from '../../errors.js';
import {
  isUnmaskedAcl,
  isWorldReadable,
  OPEN_ACL,
  readNextSequence,
  type AclEntry,
  type Stat,
} from '../../zookeeper/index.js';
import type { WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';
import { ExposureCheck, type CheckedWriteOptions } from './exposure-check.js';
import { readTree } from './read-tree.js';
import { reservedPathError } from './write-tree-errors.js';
import { readStat } from '../tree/removal-guard.js';
import type { CheckedPlan, Risk } from '../tree/risk.js';
import { findTransferExposure, isClosed, isSecret, listPathsToRoot, type TreeLocation } from '../tree/secrecy.js';
import { absolutePath, isReserved, isWithin, relativePath } from '../tree/tree-path.js';
import { ignoreError } from '../../runtime/ignore-error.js';

interface ParentCallbacks {
  /** Called for a created parent that gets an open ACL, because its ACL in the source cannot be read completely. */
  readonly onOpenParent: (path: string) => void;
}

type CopyRequest = Pick<WriteTreeOptions, 'mode' | 'ephemerals' | 'ignoreAcl'>;
type CopyOptions = CheckedWriteOptions & Partial<ParentCallbacks>;

interface CopyPlan extends CheckedPlan {
  /**
   * Copies data, ACLs, kinds and times to live, but not versions and timestamps. Has the same guarantees as {@link
   * writeTree}. Not atomic: each node is copied in the state it has when it is read.
   */
  readonly write: (options: Omit<CopyOptions, keyof CopyRequest>) => Promise<WriteTreeResult>;
}

/** Rejects paths that can never be copied. The plan does not read the tree, which may be large. */
export async function planCopy(from: TreeLocation, to: TreeLocation, request: CopyRequest): Promise<CopyPlan> {
  await rejectOverlap(from, to, request.mode === 'mirror');
  if (isReserved(from.path, from.session))
    throw copyRefusedError(`Znode "${from.path}" cannot be copied: ZooKeeper keeps its own data there`, from, to);
  if (isReserved(to.path, to.session)) throw reservedPathError(to.path);
  // A caller may hold the tree as it was at the first call, so later calls check only the ACLs of the parents again.
  let reading: Promise<CopyFacts> | undefined;
  const check = request.ignoreAcl === true ? new ExposureCheck(to, true) : undefined;
  return {
    async findRisks() {
      reading ??= readFacts(from, to, request);
      const { risks, isOpen, hasData } = await reading;
      if (check)
        return [...risks, ...(await check.findRisks({ isSecret: await isSecret(from.session, from.path), hasData }))];
      return [...risks, ...(await findTransferExposure(from, to, isOpen))];
    },
    write: (options) => writeCopy(from, to, { ...request, ...options }, check),
  };
}

/** Copies a tree whose risks were already considered. */
export async function copyTree(from: TreeLocation, to: TreeLocation, options: CopyOptions): Promise<WriteTreeResult> {
  const plan = await planCopy(from, to, options);
  return plan.write(options);
}

interface CopyFacts {
  readonly risks: readonly Risk[];
  /** Whether the copy gets no protection of its own, although the user has not asked for that with `ignoreAcl`. */
  readonly isOpen: boolean;
  /** Whether any znode of the copy may have data. */
  readonly hasData: boolean;
}

async function readFacts(from: TreeLocation, to: TreeLocation, request: CopyRequest): Promise<CopyFacts> {
  const [source, target] = await Promise.all([readStat(from.session, from.path), readStat(to.session, to.path)]);
  if (source === null) return { risks: [], isOpen: false, hasData: false };
  if (source !== 'denied' && source.kind === 'ephemeral' && request.ephemerals !== true)
    return { risks: [{ kind: 'ephemeral-source', path: from.path }], isOpen: false, hasData: false };
  const risks: Risk[] = [];
  if (target !== null && request.mode === 'create') risks.push({ kind: 'target-exists', path: to.path });
  const hasData = source !== 'denied' && (source.dataLength > 0 || source.numChildren > 0);
  if (request.ignoreAcl === true) return { risks, isOpen: false, hasData };
  const isProtected = (await isClosed(from.session, from.path)) || (await getsClosedParent(from, to));
  return { risks, isOpen: !isProtected, hasData };
}

/** Whether the copy creates a parent that gets a closed ACL from the source's parent with the same path. */
async function getsClosedParent(from: TreeLocation, to: TreeLocation): Promise<boolean> {
  const commonParents = listPathsToRoot(to.path).filter((path) => path !== to.path && isParentOf(from, path));
  for (const path of commonParents) {
    if ((await readStat(to.session, path)) !== null) return false;
    if (!isWorldReadable(await readParentAcl(from, path, {}))) return true;
  }
  return false;
}

const isParentOf = (tree: TreeLocation, path: string): boolean => path !== tree.path && isWithin(path, tree.path);

function writeCopy(
  from: TreeLocation,
  to: TreeLocation,
  options: CopyOptions,
  check: ExposureCheck | undefined,
): Promise<WriteTreeResult> {
  const { ephemerals = false, signal } = options;
  const records = readTree(from.session, from.path, { ephemerals: true, signal });
  const parentAcl = (path: string): Promise<readonly AclEntry[]> | readonly AclEntry[] =>
    isParentOf(from, path) && options.ignoreAcl !== true ? readParentAcl(from, path, options) : OPEN_ACL;
  const readParentCounter = (path: string): Promise<number | undefined> => readCounterAbove(from, path);
  const writeOptions = { ...options, ephemerals, parentAcl, readParentCounter };
  return check ? check.write(records, writeOptions) : writeTree(to.session, to.path, records, writeOptions);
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

/** Reads the sequence counter of a path, if that is one of the source tree's parents. */
async function readCounterAbove(from: TreeLocation, path: string): Promise<number | undefined> {
  const stat = isParentOf(from, path) ? await readStat(from.session, path) : null;
  return stat === null || stat === 'denied' ? undefined : readNextSequence(from.session, path, stat);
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
  return children.map((name) => `/${name}`).find((path) => !isReserved(path, from.session));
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
