/** Finds out whether the znodes that a restore writes would lose their protection, or lock the user out. */
import { isWorldReadable, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { findLockOut, type Risk } from '../tree/risk.js';
import { hasClosedAncestor, isClosed, isSecretUnder } from '../tree/secrecy.js';
import { absolutePath, isWithin } from '../tree/tree-path.js';
import type { ComparedNode, PastTree } from './compare-past.js';
import type { Difference } from './diff.js';
import { pairByPath } from './pair-by-path.js';
import type { MissingParent } from './parents.js';

interface Restore {
  readonly root: string;
  readonly past: PastTree;
  readonly parents: readonly MissingParent[];
  /** The paths of the znodes for which {@link leavesOwnAcl} is true. */
  readonly unprotectedPaths: ReadonlySet<string>;
  readonly readChanges: () => AsyncGenerator<Difference, void, undefined>;
}

/** A znode of the past tree. `change` is undefined if the restore leaves it as it is. */
interface BranchNode {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  readonly change: Difference | undefined;
  /** Whether the znode was secret at that time. */
  readonly wasSecret: boolean;
  /** Whether its own ACL will be closed after the restore. It is read only when it is needed. */
  willBeClosed?: boolean;
}

const getsPastAcl = ({ change }: BranchNode): boolean =>
  change !== undefined && (change.kind === 'missing' || change.fields.includes('acl'));

const getsPastData = ({ change }: BranchNode): boolean =>
  change !== undefined && (change.kind === 'missing' || change.fields.includes('data'));

/** Whether data that its own ACL has protected is written to a znode that keeps an open ACL. */
export function leavesOwnAcl({ past, current, difference }: ComparedNode): boolean {
  if (!difference?.fields.includes('data') || difference.fields.includes('acl')) return false;
  return isSecretUnder([past?.acl ?? undefined]) && !isSecretUnder([current?.acl ?? undefined]);
}

/** Returns the first exposure and the first lock-out. */
export async function findRestoreRisks(session: ZooKeeperSession, restore: Restore): Promise<Risk[]> {
  const { root, parents, unprotectedPaths } = restore;
  const isRootHidden = isSecretUnder(parents.map(({ acl }) => acl)) || (await hasClosedAncestor(session, root));
  let exposure: Risk | undefined;
  let lockOut: Risk | undefined;
  for await (const { node, branch } of readWrittenNodes(session, restore)) {
    if (node.change?.kind === 'changed' && getsPastAcl(node)) lockOut ??= findLockOut(node.acl)[0];
    if (!isRootHidden) exposure ??= await findUnhiddenData(session, node, branch);
    // ZooKeeper does not inherit ACLs, so a closed parent does not replace a znode's own ACL.
    if (unprotectedPaths.has(node.path)) exposure ??= { kind: 'exposure', path: node.path, cause: 'was-closed' };
    exposure ??= await findOpenedAcl(session, node);
  }
  return [lockOut, exposure].filter((risk) => risk !== undefined);
}

/** Yields each znode that the restore writes, with the branch from the root down to that znode. */
async function* readWrittenNodes(
  session: ZooKeeperSession,
  { root, past, readChanges }: Restore,
): AsyncGenerator<{ readonly node: BranchNode; readonly branch: readonly BranchNode[] }, void, undefined> {
  // The current ACLs above a chroot are unknown, so the past ones are not compared with them.
  const pastParents = [...past.parents].filter(([path]) => isWithin(session.chroot ?? '/', path));
  const hadClosedParent = isSecretUnder(pastParents.map(([, { acl }]) => acl ?? undefined));
  async function* readPast(): AsyncGenerator<Pick<BranchNode, 'path' | 'acl'>, void, undefined> {
    for await (const { path, acl } of past.readRecords()) yield { path: absolutePath(root, path), acl: acl ?? [] };
  }
  let branch: BranchNode[] = [];
  for await (const { path, left: record, right: change } of pairByPath(readPast(), readChanges())) {
    if (!record) continue;
    branch = branch.filter((ancestor) => isWithin(ancestor.path, path));
    const wasBelowSecret = branch.at(-1)?.wasSecret ?? hadClosedParent;
    const node: BranchNode = { ...record, change, wasSecret: wasBelowSecret || !isWorldReadable(record.acl) };
    branch.push(node);
    if (change) yield { node, branch };
  }
}

async function findUnhiddenData(
  session: ZooKeeperSession,
  node: BranchNode,
  branch: readonly BranchNode[],
): Promise<Risk | undefined> {
  const restoresSecret = node.wasSecret && getsPastData(node);
  if (!restoresSecret || (await willBeSecret(session, branch))) return undefined;
  return { kind: 'exposure', path: node.path, cause: 'was-closed' };
}

async function findOpenedAcl(session: ZooKeeperSession, node: BranchNode): Promise<Risk | undefined> {
  const getsOpenAcl = node.change?.kind === 'changed' && getsPastAcl(node) && isWorldReadable(node.acl);
  if (!getsOpenAcl || !(await isClosed(session, node.path))) return undefined;
  return { kind: 'exposure', path: node.path, cause: 'earlier-acl' };
}

async function willBeSecret(session: ZooKeeperSession, branch: readonly BranchNode[]): Promise<boolean> {
  for (const node of branch) {
    node.willBeClosed ??= getsPastAcl(node) ? !isWorldReadable(node.acl) : await isClosed(session, node.path);
    if (node.willBeClosed) return true;
  }
  return false;
}
