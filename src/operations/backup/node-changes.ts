/** Converts logged changes into a form in which the changes of one znode can be merged, in any grouping. Pure. */
import { RECORD_CODEC, type SortRules, type TreeRecord } from '../../znodes/index.js';
import { copyData } from '../../zookeeper/index.js';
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
}

export function toNodeChange(change: LoggedChange): NodeChange {
  const { path } = change;
  switch (change.type) {
    case 'created': {
      const { kind, ttlMs, nextSequence } = change;
      const data = copyData(change.data);
      const acl = toAcl(change.acl);
      return { type: 'created', path, record: { path, data, acl, kind, ttlMs, stat: null, nextSequence } };
    }
    case 'changed':
      return partialChange('updated', path, { data: copyData(change.data) });
    case 'acl':
      return partialChange('updated', path, { acl: toAcl(change.acl) });
    case 'deleted':
      return partialChange('deleted', path, {});
  }
}

export function counterChange(path: string, nextSequence: number): NodeChange {
  return partialChange('updated', path, { nextSequence });
}

function partialChange(
  type: NodeChange['type'],
  path: string,
  { data = null, acl = null, nextSequence = 0 }: Partial<TreeRecord>,
): NodeChange {
  return { type, path, record: { path, data, acl, kind: null, ttlMs: null, stat: null, nextSequence } };
}

/** The heap size of the objects of one change, without its path and data. */
const OVERHEAD_BYTES = 600;

/** The rules for sorting and merging changes. The result has only the znodes that exist after the last change. */
export const REPLAY_RULES: SortRules<NodeChange> = {
  write(writer, { type, record }) {
    writer.int(TYPES.indexOf(type));
    RECORD_CODEC.write(writer, record);
  },
  read(reader) {
    const type = TYPES[reader.int()] ?? 'deleted';
    const record = RECORD_CODEC.read(reader);
    return { type, path: record.path, record };
  },
  combine(earlier, later) {
    if (later.type !== 'updated') return later;
    if (earlier.type === 'deleted') return earlier;
    return { type: earlier.type, path: earlier.path, record: update(earlier.record, later.record) };
  },
  isVoid: ({ type }) => type !== 'created',
  sizeOf: ({ path, record }) => OVERHEAD_BYTES + path.length + (record.data?.length ?? 0),
};

function update(record: TreeRecord, later: TreeRecord): TreeRecord {
  const updated = { ...record, data: later.data ?? record.data, acl: later.acl ?? record.acl };
  const { nextSequence = 0 } = later;
  return nextSequence > (record.nextSequence ?? 0) ? { ...updated, nextSequence } : updated;
}
