/** Finds out what replacing the ACLs of a tree would do, without changing anything. */
import { ZkdError } from '../../errors.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import {
  checkAcl,
  formatAclEntry,
  joinPath,
  type AclEntry,
  type Stat,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { QUOTA_ROOT } from '../quota/quota-store.js';
import { findAclRisks, keyOfAcl } from './plan-node-acl.js';
import type { CheckedPlan, Risk } from './risk.js';
import { isReserved, isWithin, type PathScope } from './tree-path.js';
import { walk } from './walk.js';

export interface PlannedAcl {
  readonly path: string;
  /** 0 for the root. */
  readonly depth: number;
  /** Identifies the znode, its ACL and its list of children. It is null if the znode may not be read. */
  readonly revision: Pick<Stat, 'czxid' | 'aversion' | 'pzxid'> | null;
  /** Whether it already has the new ACL. */
  readonly isUnchanged: boolean;
  /** Whether its children are unknown, because they may not be listed. */
  readonly isDenied: boolean;
}

/** The znodes that have the same ACL. */
export interface AclGroup {
  /** The ACL, or null if it may not be read. */
  readonly acl: readonly AclEntry[] | null;
  readonly nodes: number;
  readonly firstPath: string;
}

export interface TreeAclPlan extends CheckedPlan {
  readonly acl: readonly AclEntry[];
  /** All znodes of the tree, in tree order. */
  readonly nodes: readonly PlannedAcl[];
  /** The ACLs that will be replaced, the most frequent first. */
  readonly replaced: readonly AclGroup[];
  /** The number of znodes that will be written. */
  readonly changes: number;
}

/**
 * Whether a change of a tree omits this znode. Of ZooKeeper's own znodes, only the quotas can be changed, and only by a
 * change that starts there. Whoever may write `/zookeeper/config` can reconfigure the ensemble.
 */
export function keepsAcl(path: string, scope: PathScope): boolean {
  return isReserved(path, scope) && !isWithin(QUOTA_ROOT, joinPath(scope.chroot ?? '/', path));
}

/** Returns the commands that set an ACL on `/zookeeper` and on the quotas. A placeholder stands for a secret ACL. */
export function reservedAclCommands(acl: readonly AclEntry[], flags: readonly string[] = []): Advice[] {
  const hasSecret = acl.some(({ scheme, id }) => scheme === 'digest' || (scheme === 'auth' && id !== ''));
  const text = hasSecret ? 'ACL' : acl.map(formatAclEntry).join(',');
  return [
    cmd`zkd znode acl set ${QUOTA_ROOT} ${text} --recursive ${flags}`,
    cmd`zkd znode acl set /zookeeper ${text} ${flags}`,
  ];
}

/** Lists the tree before any change, because the new ACL may forbid listing. */
export async function planTreeAcl(
  session: ZooKeeperSession,
  root: string,
  acl: readonly AclEntry[],
  { signal }: { readonly signal: AbortSignal },
): Promise<TreeAclPlan> {
  checkAcl({ verb: 'set the ACL of', path: root }, acl, session);
  const skip = (path: string): boolean => keepsAcl(path, session);
  if (skip(root))
    throw new ZkdError('refused', `The ACLs below "${root}" cannot be replaced: ZooKeeper keeps its own data there`, {
      suggestions: root === '/zookeeper' ? reservedAclCommands(acl) : [],
    });
  const newKey = keyOfAcl(acl);
  const nodes: PlannedAcl[] = [];
  const groups = new Map<string, AclGroup>();
  let changes = 0;
  let rootAcl: readonly AclEntry[] | null = null;
  for await (const node of walk(session, root, { signal, skip, withAcl: true })) {
    const { path, depth, stat } = node;
    const key = keyOfAcl(node.acl);
    if (depth === 0) rootAcl = node.acl;
    const revision = stat && { czxid: stat.czxid, aversion: stat.aversion, pzxid: stat.pzxid };
    const isDenied = node.isDenied && stat?.numChildren !== 0;
    nodes.push({ path, depth, revision, isUnchanged: key === newKey, isDenied });
    if (key === newKey) continue;
    const group = groups.get(key) ?? { acl: node.acl, nodes: 0, firstPath: path };
    groups.set(key, { ...group, nodes: group.nodes + 1 });
    changes += 1;
  }
  const replaced = [...groups.values()].sort((a, b) => b.nodes - a.nodes);
  const findRisks = async (): Promise<Risk[]> => [
    ...findOmissions(nodes, acl, root === '/' && session.chroot === null && !session.isKeeper),
    ...findAclRisks({ root, rootAcl, acl, replaced: replaced.map((group) => group.acl) }),
  ];
  return { acl, nodes, changes, replaced, findRisks };
}

/** Returns a risk for each kind of znode in the tree that keeps its ACL. */
function findOmissions(nodes: readonly PlannedAcl[], acl: readonly AclEntry[], hasReserved: boolean): Risk[] {
  const risks: Risk[] = [];
  const paths = nodes.filter(({ isDenied }) => isDenied).map(({ path }) => path);
  if (paths.length > 0) risks.push({ kind: 'unlisted-children', paths });
  if (hasReserved) risks.push({ kind: 'skips-reserved', acl });
  return risks;
}
