/** Converts logged changes into a form in which the changes of one znode can be merged, in any grouping. Pure. */
import { isReserved, isWithin, RECORD_CODEC, type SortRules, type TreeRecord } from '../../znodes/index.js';
import { copyData, parentPath } from '../../zookeeper/index.js';
import { toAcl } from '../../zookeeper/jute/index.js';
import type { LoggedChange } from '../../zookeeper/files/index.js';

const TYPES = ['created', 'updated', 'deleted'] as const;

/**
 * A change of one znode. `created` replaces an earlier znode. `updated` sets the data and the ACL unless they are null.
 * An update never lowers the sequence counter, because the snapshot may already have a higher one. An update has no
 * effect on a missing znode, because a znode that was deleted while the snapshot was written may not be in the
 * snapshot.
 */
export interface NodeChange {
  readonly type: (typeof TYPES)[number];
  readonly path: string;
  readonly record: TreeRecord;
  /** The version that belongs to the data of the record. */
  readonly version: number;
  /** Only known for `created`. */
  readonly createdMs: number;
}

export function toNodeChange(change: LoggedChange): NodeChange {
  const { path } = change;
  switch (change.type) {
    case 'created': {
      const { kind, ttlMs, nextSequence, version, createdMs } = change;
      const data = copyData(change.data);
      const acl = toAcl(change.acl);
      return {
        type: 'created',
        path,
        version,
        createdMs,
        record: { path, data, acl, kind, ttlMs, stat: null, nextSequence },
      };
    }
    case 'changed':
      return partialChange('updated', path, { data: copyData(change.data) }, change.version);
    case 'acl':
      return partialChange('updated', path, { acl: toAcl(change.acl) });
    case 'deleted':
      return partialChange('deleted', path, {});
  }
}

export function counterChange(path: string, nextSequence: number): NodeChange {
  return partialChange('updated', path, { nextSequence });
}

/** Returns what a logged creation does to the sequence counter of its parent. */
export function parentCounterChange(change: LoggedChange): NodeChange | undefined {
  if (change.type !== 'created' || change.parentSequence === undefined) return undefined;
  const parent = parentPath(change.path);
  return parent === null ? undefined : counterChange(parent, change.parentSequence);
}

/** Returns whether a restore of the tree at `root` needs a znode, because it is in that tree or above it. */
export const isRelated = (root: string, path: string): boolean =>
  (isWithin(root, path) || isWithin(path, root)) && !isReserved(path);

function partialChange(
  type: NodeChange['type'],
  path: string,
  { data = null, acl = null, nextSequence = 0 }: Partial<TreeRecord>,
  version = 0,
): NodeChange {
  return {
    type,
    path,
    version,
    createdMs: 0,
    record: { path, data, acl, kind: null, ttlMs: null, stat: null, nextSequence },
  };
}

/** The heap size of the objects of one change, without its path and data. */
const OVERHEAD_BYTES = 600;

/** The rules for sorting and merging changes. The result has only the znodes that exist after the last change. */
export const REPLAY_RULES: SortRules<NodeChange> = {
  write(writer, { type, record, version, createdMs }) {
    writer.int(TYPES.indexOf(type)).int(version).long(BigInt(createdMs));
    RECORD_CODEC.write(writer, record);
  },
  read(reader) {
    const type = TYPES[reader.int()] ?? 'deleted';
    const version = reader.int();
    const createdMs = reader.number();
    const record = RECORD_CODEC.read(reader);
    return { type, path: record.path, version, createdMs, record };
  },
  combine(earlier, later) {
    if (later.type !== 'updated') return later;
    if (earlier.type === 'deleted') return earlier;
    const { type, path, createdMs } = earlier;
    const { version } = later.record.data ? later : earlier;
    return { type, path, version, createdMs, record: update(earlier.record, later.record) };
  },
  isVoid: ({ type }) => type !== 'created',
  sizeOf: ({ path, record }) => OVERHEAD_BYTES + path.length + (record.data?.length ?? 0),
};

function update(record: TreeRecord, later: TreeRecord): TreeRecord {
  const updated = { ...record, data: later.data ?? record.data, acl: later.acl ?? record.acl };
  const { nextSequence = 0 } = later;
  return nextSequence > (record.nextSequence ?? 0) ? { ...updated, nextSequence } : updated;
}
