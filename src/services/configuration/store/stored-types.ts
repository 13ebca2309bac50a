/** Determines which of the stored types apply to the znodes that exist now. Pure. */
import { foldersOf } from './keys.js';
import type { KeyTree, TreeNode } from './tree.js';
import { NEXT_ZXID, type StoredType, type TypeRecord, type TypeRecords } from './type-records.js';
import { isCollectionType, typeWithValue, type CollectionType, type ValueType } from './types.js';

export interface TypeEntry extends StoredType {
  readonly record: TypeRecord;
}

export class StoredTypes {
  readonly records: TypeRecords;
  readonly values = new Map<string, TypeEntry>();
  readonly collections = new Map<string, TypeEntry>();

  constructor(records: TypeRecords) {
    this.records = records;
    for (const record of records.readable) {
      for (const { keys, ...stored } of record.groups) {
        const entry = { ...stored, record };
        const entries = isCollectionType(entry.type) ? this.collections : this.values;
        // An older entry is left in its record if the author of the newer one had no permission for that record.
        for (const key of keys) if (entry.zxid >= (entries.get(key)?.zxid ?? 0n)) entries.set(key, entry);
      }
    }
  }

  /** Returns the type of a key. It has none if another client has created its znode since the type was stored. */
  typeOf(key: string, node: TreeNode | undefined, value: Uint8Array): ValueType | undefined {
    const entry = this.values.get(key);
    if (!entry || isCollectionType(entry.type) || !appliesTo(entry, node)) return undefined;
    return typeWithValue(entry.type, value);
  }

  /** Returns the type of a collection, unless another client has deleted its folder. */
  collectionTypeOf(name: string, tree: KeyTree): CollectionType | undefined {
    const entry = this.collections.get(name);
    if (!entry || !isCollectionType(entry.type)) return undefined;
    const [folder] = tree.nodesNamed(anchorNameOf(name, entry));
    return appliesTo(entry, folder) ? entry.type : undefined;
  }
}

/** Returns the name of the folder to which a collection is tied. The name of the root is empty. */
export const anchorNameOf = (name: string, { anchor = 0 }: Pick<StoredType, 'anchor'>): string =>
  anchor === 0 ? '' : (foldersOf(name).at(-anchor) ?? '');

/** The znodes of a staged change may not exist yet. */
const appliesTo = ({ zxid }: StoredType, node: TreeNode | undefined): boolean =>
  node === undefined ? zxid === NEXT_ZXID : BigInt(node.stat.czxid) <= zxid;
