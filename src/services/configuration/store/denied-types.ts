/** Determines which unreadable records may have types of readable keys, whose ACL has changed since. Pure. */
import { cmd, advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import { appOf, isBelow } from './keys.js';
import type { KeyTree } from './tree.js';
import { NEXT_ZXID, prefixOfRecord, recordPath, recordPrefixOf, type TypeRecords } from './type-records.js';
import { findLiteralType, type ValueType } from './types.js';

export interface DeniedTypes {
  /** The key or folder whose types the record has. */
  readonly scope: string;
  /** The path of the record. */
  readonly path: string;
}

interface ReadableKey {
  readonly key: string;
  readonly value: Buffer;
  readonly type?: ValueType;
}

/** Returns the scopes of the unreadable records by name. It leaves out scopes that are not in the tree. */
export function findDeniedScopes({ denied }: TypeRecords, tree: KeyTree): Map<string, string> {
  const scopes = new Map<string, string>();
  if (denied.length === 0) return scopes;
  const byPrefix = Map.groupBy(denied, prefixOfRecord);
  for (const scope of tree.names()) {
    const app = appOf(scope);
    const prefixes = (scope === app ? [null, scope] : [scope]).map((name) => recordPrefixOf(app, name));
    for (const name of prefixes.flatMap((prefix) => byPrefix.get(prefix) ?? [])) scopes.set(name, scope);
  }
  return scopes;
}

/**
 * Returns the unreadable records without which a JSON or YAML file of these keys may be wrong. A record does not count
 * for a znode that was created after it. It does count for one that was only changed, because a key keeps its type.
 */
export function findDeniedTypes(records: TypeRecords, tree: KeyTree, keys: readonly ReadableKey[]): DeniedTypes[] {
  const found: DeniedTypes[] = [];
  for (const [name, scope] of findDeniedScopes(records, tree)) {
    const { zxid = NEXT_ZXID, isReplaced = false, hasCollections = true } = records.markers.get(name) ?? {};
    const isOlder = (key: string): boolean => tree.nodesNamed(key).some(({ stat }) => BigInt(stat.czxid) <= zxid);
    const mayHaveCollections = hasCollections && !isReplaced && isOlder(scope);
    const mayHaveType = (entry: ReadableKey): boolean =>
      isBelow(scope, entry.key) && isMissingType(entry) && isOlder(entry.key);
    if (mayHaveCollections || keys.some(mayHaveType)) found.push({ scope, path: recordPath(tree.root, name) });
  }
  return found;
}

/** Whether a key has no readable type, but might be a number, a boolean, null or in a list. */
const isMissingType = ({ key, value, type }: ReadableKey): boolean =>
  type === undefined && (findLiteralType(value.toString()) !== undefined || /\[\d+\]/.test(key));

export const describeDeniedTypes = ({ scope }: DeniedTypes): string =>
  `No permission to read the types of "${scope}", whose ACL has changed since it was applied`;

export const adviceForDeniedTypes = ({ scope, path }: DeniedTypes): Suggestion[] => [
  `Apply the JSON or YAML files of "${scope}" again`,
  advice`If no such file has the keys, discard their types: ${cmd`zkd znode rm ${path}`}`,
];
