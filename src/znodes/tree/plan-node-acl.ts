/** Finds out what replacing the ACL of one znode would do, without changing anything. */
import {
  checkAcl,
  formatAclEntry,
  isUnmaskedAcl,
  isWorldReadable,
  type AclEntry,
  type Stat,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { findLockOut, type CheckedPlan, type Risk } from './risk.js';
import { isSecretUnder } from './secrecy.js';

export interface NodeAclPlan extends CheckedPlan {
  readonly current: readonly AclEntry[];
  readonly stat: Stat;
}

interface AclChange {
  readonly root: string;
  /** The present ACL of the root, or null if it may not be read. */
  readonly rootAcl: readonly AclEntry[] | null;
  readonly acl: readonly AclEntry[];
  /** The ACLs that will be replaced. */
  readonly replaced: readonly (readonly AclEntry[] | null)[];
}

/** Returns a text that is the same for ACLs with the same entries. */
export const keyOfAcl = (acl: readonly AclEntry[] | null): string => acl?.map(formatAclEntry).sort().join('\0') ?? '';

/** Finds the risks of a new ACL, for one znode or for a tree. */
export function findAclRisks({ root, rootAcl, acl, replaced }: AclChange): Risk[] {
  const risks: Risk[] = [];
  if (rootAcl && !isUnmaskedAcl(rootAcl)) risks.push({ kind: 'no-admin', path: root });
  if (replaced.length > 0) risks.push(...findLockOut(acl));
  const opens = isWorldReadable(acl) && isSecretUnder(replaced.map((old) => old ?? undefined));
  // ACLs are not inherited, so a restricted parent does not keep clients from reading the data.
  if (opens) risks.push({ kind: 'opens-secrets' });
  return risks;
}

export async function planNodeAcl(
  session: ZooKeeperSession,
  path: string,
  acl: readonly AclEntry[],
): Promise<NodeAclPlan> {
  checkAcl({ verb: 'set the ACL of', path }, acl, session);
  const { acl: current, stat } = await session.getAcl(path);
  const replaced = keyOfAcl(current) === keyOfAcl(acl) ? [] : [current];
  return { current, stat, findRisks: async () => findAclRisks({ root: path, rootAcl: current, acl, replaced }) };
}
