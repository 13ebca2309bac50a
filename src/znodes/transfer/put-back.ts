/** Plans how to return a tree to an earlier state, and applies exactly that plan. */
import { OPEN_ACL, parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { revisionOf, type Revision } from '../tree/revision.js';
import { absolutePath, comparePaths } from '../tree/tree-path.js';
import { diffTrees, type Difference } from './diff.js';
import { Extras } from './extras.js';
import { findMissingParents, type MissingParent } from './parents.js';
import { readTree } from './read-tree.js';
import type { TreeRecord } from './record-format.js';
import type { PlannedRecord, WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';

export interface PastTree {
  /** In the order of a walk. */
  readonly records: readonly TreeRecord[];
  /** The ACLs of the root's parents, by their paths including any chroot. */
  readonly parentAcls: ReadonlyMap<string, readonly AclEntry[]>;
}

export interface PutBack {
  /** `missing` znodes come back, `extra` ones are newer. Paths are absolute. */
  readonly different: readonly Difference[];
  /** The differences that the plan removes. */
  readonly changes: readonly Difference[];
  readonly parents: readonly MissingParent[];
  /** Applies the plan. Znodes that have changed since are left alone, and listed at the end (`partial`, 9). */
  readonly write: (options: PutBackOptions) => Promise<WriteTreeResult>;
}

interface PutBackOptions extends Pick<WriteTreeOptions, 'dryRun' | 'signal' | 'onNode'> {
  /** Also writes and removes the planned znodes if they have changed. Ephemeral ones stay in any case. */
  readonly ignoresRevisions?: boolean;
  /** If given, the tree is read again, and this gets the other znodes that have changed since the plan was made. */
  readonly onDrift?: (paths: readonly string[]) => void;
}

/** Compares `past` with the current tree. Ephemeral znodes are neither restored nor removed. */
export async function planPutBack(
  session: ZooKeeperSession,
  root: string,
  past: PastTree,
  { prune, signal }: { readonly prune: boolean; readonly signal: AbortSignal },
): Promise<PutBack> {
  const { different, revisions, ephemerals } = await compare(session, root, past.records, signal);
  const writes = new Map<string, Revision | null>();
  for (const { path, kind } of different) if (kind !== 'extra') writes.set(path, revisions.get(path) ?? null);

  const extras = new Extras({ hasPreview: true });
  const newer = different.filter(({ kind }) => kind === 'extra').map(({ path }) => path);
  const extraPaths = prune ? [...newer, ...ephemerals].filter((path) => !writes.has(path)) : [];
  for (const path of extraPaths.sort(comparePaths)) extras.add(path, ephemerals.has(path) ? 'ephemeral' : 'persistent');
  const removals = new Map(extras.preview().map((path) => [path, revisions.get(path) ?? null]));

  const pastAcl = (path: string): readonly AclEntry[] =>
    past.parentAcls.get(absolutePath(session.chroot ?? '/', path)) ?? OPEN_ACL;
  const parents = await findMissingParents(session, root, pastAcl);
  const isLeftOut = ({ kind }: TreeRecord): boolean => kind === 'ephemeral';
  const records = past.records.flatMap((one): PlannedRecord[] => {
    const planned = writes.get(absolutePath(root, one.path));
    if (planned === undefined) return isLeftOut(one) ? [one] : [];
    return [{ ...(planned === null ? one : plain(one)), planned }];
  });
  const pastPaths = new Set(past.records.map(({ path }) => absolutePath(root, path)));

  const findDrift = async (): Promise<string[]> => {
    const known = new Set(different.map(({ path }) => path));
    // The removal itself reports the new children of its znodes.
    const isReported = ({ path, kind }: Difference): boolean =>
      kind !== 'extra' || (prune && !removals.has(parentPath(path) ?? ''));
    const again = await compare(session, root, past.records, signal);
    const drift = again.different.filter((one) => !known.has(one.path) && isReported(one));
    return drift.map(({ path }) => path);
  };
  return {
    different,
    changes: different.filter(({ path }) => writes.has(path) || removals.has(path)),
    parents,
    write: async ({ ignoresRevisions = false, onDrift, ...options }) => {
      const drift = onDrift ? await findDrift() : [];
      if (drift.length > 0) onDrift?.(drift);
      const unchanged = past.records.length - records.length - drift.filter((path) => pastPaths.has(path)).length;
      const plan = { parents, unchanged, extras, removals, checksRevisions: !ignoresRevisions };
      return writeTree(session, root, each(records), { ...options, mode: 'overwrite', plan });
    },
  };
}

interface Comparison {
  readonly different: readonly Difference[];
  /** Of all current znodes. */
  readonly revisions: ReadonlyMap<string, Revision>;
  readonly ephemerals: ReadonlySet<string>;
}

async function compare(
  session: ZooKeeperSession,
  root: string,
  past: readonly TreeRecord[],
  signal: AbortSignal,
): Promise<Comparison> {
  const revisions = new Map<string, Revision>();
  const ephemerals = new Set<string>();
  async function* current(): AsyncGenerator<TreeRecord, void, undefined> {
    if (!(await session.exists(root))) return;
    for await (const record of readTree(session, root, { ephemerals: true, signal })) {
      const path = absolutePath(root, record.path);
      if (record.stat) revisions.set(path, revisionOf(record.stat));
      if (record.kind === 'ephemeral') ephemerals.add(path);
      else yield record;
    }
  }
  await session.sync(root);
  const lasting = past.filter(({ kind }) => kind !== 'ephemeral').map(plain);
  const different: Difference[] = [];
  for await (const difference of diffTrees(each(lasting), current()))
    different.push({ ...difference, path: absolutePath(root, difference.path) });
  return { different, revisions, ephemerals };
}

/** Servers show container and TTL znodes as persistent ones, so the kind counts only for those that are created. */
function plain(record: TreeRecord): TreeRecord {
  return record.kind === 'ephemeral' ? record : { ...record, kind: 'persistent', ttlMs: null };
}

async function* each(records: readonly TreeRecord[]): AsyncGenerator<TreeRecord, void, undefined> {
  yield* records;
}
