/** Finds the types whose keys have got another ACL or another scope than their records. */
import type { AclEntry } from '../../../zookeeper/index.js';
import { appOf, parentOf } from './keys.js';
import type { TypeEntry } from './stored-types.js';
import { ROOT_NAME } from './tree.js';
import { prefixOfRecord, recordPath, recordPrefixOf, type TypeRecord } from './type-records.js';
import { readScopes, suitsScope } from './type-scopes.js';
import type { TypeContext } from './type-steps.js';

interface Candidate {
  readonly key: string;
  readonly record: TypeRecord;
  /** The key or folder whose ACL is compared with that of the record. */
  readonly name: string;
}

/**
 * Returns the names of those keys and collections. It reads ACLs only at and below znodes whose stat shows that their
 * ACL was ever changed, because reading all of them would slow down a large file.
 */
export async function findMisplacedTypes(context: TypeContext): Promise<Set<string>> {
  const { tree, stored } = context;
  const hasNewAcl = (name: string): boolean => tree.nodesNamed(name).some(({ stat }) => stat.aversion > 0);
  const changed = new Set(tree.names().filter(hasNewAcl));
  const hasRootChanged = hasNewAcl(ROOT_NAME);
  if (changed.size === 0 && !hasRootChanged) return new Set();
  const candidateOf = ([key, { record }]: [string, TypeEntry]): Candidate[] => {
    let name: string | undefined = key;
    while (name !== undefined && !changed.has(name)) name = parentOf(name);
    if (name !== undefined) return [{ key, record, name }];
    return hasRootChanged ? [{ key, record, name: appOf(key) }] : [];
  };
  const suspects = await selectUnsuited(context, [...stored.values, ...stored.collections].flatMap(candidateOf));
  // A key may have been created with another ACL than that of the changed folder.
  const misplaced = await selectUnsuited(
    context,
    suspects.map((suspect) => ({ ...suspect, name: suspect.key })),
  );
  return new Set(misplaced.map(({ key }) => key));
}

async function selectUnsuited({ tree, acls }: TypeContext, candidates: readonly Candidate[]): Promise<Candidate[]> {
  const scopeOf = await readScopes(
    acls,
    tree,
    candidates.map(({ name }) => name),
  );
  const records = new Set(candidates.map(({ record }) => record));
  const paths = new Map(Array.from(records, (record) => [record, recordPath(tree.root, record.name)]));
  const recordAcls = await acls.read(paths.values());
  const aclOf = (record: TypeRecord): readonly AclEntry[] => recordAcls.get(paths.get(record) ?? '') ?? [];
  return candidates.filter(({ record, name }) => {
    const scope = scopeOf(name);
    const isInScope = prefixOfRecord(record.name) === recordPrefixOf(appOf(name), scope.name);
    return !isInScope || !suitsScope(aclOf(record), scope.acl);
  });
}
