/** Finds the ACL that protects the type of a key. A type says something about the value, so it is as secret. */
import { isOpenAcl, isUnmaskedAcl, isWorldReadable, OPEN_ACL, type AclEntry } from '../../../zookeeper/index.js';
import { isSameAcl } from '../../../znodes/index.js';
import type { AclCache } from './acl-cache.js';
import { appOf, parentOf } from './keys.js';
import type { KeyTree } from './tree.js';

/** A key or folder, and everything below it that has the same ACL. */
export interface Scope {
  /** The name of that key or folder; null for everything that is open to everyone. */
  readonly name: string | null;
  /** The znode that has the ACL; null like the name. */
  readonly path: string | null;
  readonly acl: readonly AclEntry[];
}

const pathOfName = (tree: KeyTree, name: string): string | undefined =>
  (tree.find(name) ?? tree.nodesNamed(name)[0])?.path;

/** Returns a function that finds the scope of each of these keys. A key without a znode gets that of its folder. */
export async function readScopes(
  cache: AclCache,
  tree: KeyTree,
  keys: readonly string[],
): Promise<(key: string) => Scope> {
  const names = new Set<string>();
  for (const key of keys) {
    for (let name: string | undefined = key; name !== undefined && !names.has(name); name = parentOf(name))
      names.add(name);
  }
  const acls = await cache.read([tree.root, ...[...names].flatMap((name) => pathOfName(tree, name) ?? [])]);
  const open: Scope = { name: null, path: null, acl: OPEN_ACL };
  const narrow = (outer: Scope, name: string, path: string | undefined): Scope => {
    const acl = path === undefined ? undefined : acls.get(path);
    if (path === undefined || acl === undefined || isSameAcl(acl, outer.acl)) return outer;
    // A key below a secret folder is secret, even if its own znode is open.
    if (isWorldReadable(acl) && !isWorldReadable(outer.acl)) return outer;
    return isOpenAcl(acl) ? open : { name, path, acl };
  };
  const folderScopes = new Map<string, Scope>();
  const scopeOf = (name: string): Scope => {
    const parent = parentOf(name);
    const outer =
      parent === undefined ? narrow(open, appOf(name), tree.root) : folderScopes.getOrInsertComputed(parent, scopeOf);
    return narrow(outer, name, pathOfName(tree, name));
  };
  return scopeOf;
}

/** Returns the ACL for a new record of a scope; undefined if the session cannot copy the ACL of a secret one. */
export function recordAclOf(scopeAcl: readonly AclEntry[]): readonly AclEntry[] | undefined {
  if (isUnmaskedAcl(scopeAcl)) return scopeAcl;
  return isWorldReadable(scopeAcl) ? OPEN_ACL : undefined;
}

/** Whether a record with this ACL may have the types of a scope. */
export const suitsScope = (recordAcl: readonly AclEntry[], scopeAcl: readonly AclEntry[]): boolean =>
  isSameAcl(recordAcl, scopeAcl) || isSameAcl(recordAcl, recordAclOf(scopeAcl) ?? scopeAcl);
