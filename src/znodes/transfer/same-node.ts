/** Compares the properties of two nodes that users can set. Pure. */
import { NULL_DATA, type AclEntry } from '../../zookeeper/index.js';
import { EMPTY_OR_NULL, type TreeRecord } from './record-format.js';

export type Field = 'data' | 'acl' | 'kind';

/**
 * Returns the fields that differ. A field that could not be read in one of the nodes does not count. The time to live
 * belongs to the kind.
 */
export function differingFields(
  one: Pick<TreeRecord, 'data' | 'acl' | 'kind' | 'ttlMs'>,
  other: Pick<TreeRecord, 'data' | 'acl' | 'kind' | 'ttlMs'>,
): readonly Field[] {
  const fields: Field[] = [];
  if (one.data && other.data && !isSameData(one.data, other.data)) fields.push('data');
  if (one.acl && other.acl && !isSameAcl(one.acl, other.acl)) fields.push('acl');
  if (one.kind && other.kind && (one.kind !== other.kind || one.ttlMs !== other.ttlMs)) fields.push('kind');
  return fields;
}

function isSameData(one: Buffer, other: Buffer): boolean {
  if (!one.equals(other)) return false;
  if (one === EMPTY_OR_NULL || other === EMPTY_OR_NULL) return true;
  return (one === NULL_DATA) === (other === NULL_DATA);
}

/** Whether two ACLs are equal, regardless of the order of their entries and permissions. */
function isSameAcl(one: readonly AclEntry[], other: readonly AclEntry[]): boolean {
  if (one.length !== other.length) return false;
  const left = one.map(textOf).sort();
  const right = other.map(textOf).sort();
  return left.every((text, index) => text === right[index]);
}

const textOf = ({ scheme, id, permissions }: AclEntry): string =>
  `${scheme}:${id}:${[...permissions].sort().join(',')}`;
