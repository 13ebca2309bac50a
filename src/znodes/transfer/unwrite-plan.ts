/** Plans how to revert the writes of one change, without touching what another change has written since. */
import type { WriteKind } from '../../applications/index.js';
import { inBatches } from '../../runtime/async/in-batches.js';
import { formatHex, parentPath, type AclEntry, type ZooKeeperSession } from '../../zookeeper/index.js';
import { absolutePath, comparePaths } from '../tree/tree-path.js';
import { CONCURRENCY } from '../tree/pace.js';
import { asPersistent, type ComparedNode, type PastRecord, type PastTree } from './compare-past.js';
import { pairByPath } from './pair-by-path.js';
import { readCurrentNode } from './read-current.js';
import type { TreeRecord } from './record-format.js';
import { planWrites, sparingOthers, type OnRestored, type PlanOptions, type RevertPlan } from './revert-plan.js';
import { differingFields, type Field } from './same-node.js';
import { isTemporaryAcl } from './temporary-acl.js';

/** The state in which a change has left a znode. It has only the fields that the change has written. */
export interface WrittenNode {
  /** The first and the last transaction with which the change has written the znode. */
  readonly firstZxid: bigint;
  readonly lastZxid: bigint;
  readonly isDeleted: boolean;
  readonly data?: Buffer;
  readonly acl?: readonly AclEntry[];
}

/** A znode that is neither as it was before the change, nor as the change has left it. */
export interface SkippedNode {
  readonly path: string;
  readonly reason: 'changed' | 'deleted' | 'unreadable' | 'has-children';
  /** Whether the change has created the znode. */
  readonly isNew: boolean;
  readonly isEphemeral: boolean;
  /** The zxid at which the change has first written the znode. */
  readonly changedAt: string;
}

export interface SkippedNodes {
  /** The first `MAX_LISTED` znodes. */
  readonly listed: SkippedNode[];
  count: number;
}

export interface UnwritePlan extends RevertPlan {
  readonly skipped: Readonly<SkippedNodes>;
}

interface Change {
  /** The tree before the change, with the writes of other sessions that the change has overwritten. */
  readonly past: PastTree;
  /** The znodes of the change, by the path relative to the root. */
  readonly written: ReadonlyMap<string, WrittenNode>;
  /** The relative paths of the znodes that another session has written between two writes of the change. */
  readonly shared: ReadonlySet<string>;
  /** Whether a created znode counts as skipped if it keeps its data because of newer children. */
  readonly reportsParents: boolean;
}

interface NodeStates {
  readonly path: string;
  readonly past: PastRecord | undefined;
  readonly written: WrittenNode;
  readonly isShared: boolean;
  readonly current: TreeRecord | undefined;
}

const MAX_LISTED = 1000;

export async function planUnwrite(
  session: ZooKeeperSession,
  root: string,
  change: Change,
  options: Omit<PlanOptions, 'prune'>,
): Promise<UnwritePlan> {
  const skipped: SkippedNodes = { listed: [], count: 0 };
  await session.sync(root);
  const readStates = (filter?: (past: PastRecord | undefined) => boolean) =>
    readNodeStates(session, root, change, options.signal, filter);
  const removable = await findRemovable(
    session,
    readStates((past) => past === undefined),
  );
  async function* compare(onRestored?: OnRestored): AsyncGenerator<ComparedNode, void, undefined> {
    for await (const states of readStates()) {
      const outcome = states.past ? revertNode(states, states.past) : removeNode(states, removable, change);
      if (outcome === undefined) onRestored?.(states.path, listUndoWrites(states));
      if (typeof outcome === 'object') yield outcome;
      if (typeof outcome !== 'string') continue;
      skipped.count += 1;
      if (skipped.listed.length < MAX_LISTED) skipped.listed.push(describeSkipped(states, outcome));
    }
  }
  const comparison = { compare, past: change.past, mode: 'overwrite' } as const;
  const plan = await planWrites(session, root, comparison, { ...options, prune: true });
  return { ...sparingOthers(plan), skipped };
}

function listUndoWrites({ past, written }: NodeStates): WriteKind[] {
  if (!past) return written.isDeleted ? [] : ['removed'];
  if (written.isDeleted) return ['created'];
  return (['data', 'acl'] as const).filter((field) => written[field] !== undefined);
}

const describeSkipped = ({ path, past, written }: NodeStates, reason: SkippedNode['reason']): SkippedNode => ({
  path,
  reason,
  isNew: !past,
  isEphemeral: past?.kind === 'ephemeral',
  changedAt: formatHex(written.firstZxid),
});

/** What to write, why the znode is skipped, or undefined if it needs nothing. */
type UnwriteDecision = ComparedNode | SkippedNode['reason'] | undefined;

function revertNode(states: NodeStates, past: PastRecord): UnwriteDecision {
  const { path, written, current } = states;
  if (past.kind === 'ephemeral') return revertEphemeral(states, past);
  if (!current) {
    if (written.isDeleted) return { path, past, current, difference: { path, kind: 'missing', fields: [] } };
    // A znode that is gone needs no ACL.
    return written.data ? 'deleted' : undefined;
  }
  if (!current.data || (written.acl && !current.acl)) return 'unreadable';
  const isWritten = (field: Field): boolean => written.isDeleted || field === 'kind' || written[field] !== undefined;
  const fields = differingFields(asPersistent(past), current).filter(isWritten);
  if (fields.length === 0) return undefined;
  const isOtherNode = written.isDeleted && !isTemporaryAcl(current.acl ?? []);
  if (isOtherNode || fields.includes('kind')) return 'changed';
  if (fieldsOverwrittenIn(current, written).some((field) => fields.includes(field))) return 'changed';
  const kept = { isDataKept: !fields.includes('data'), isAclKept: !fields.includes('acl') };
  const record = { ...past, ...kept, version: undefined, nextSequence: current.nextSequence };
  return { path, past: record, current, difference: { path, kind: 'changed', fields } };
}

/** The data of an ephemeral znode belongs to its session, so only the ACL is reverted. */
function revertEphemeral({ path, written, current }: NodeStates, past: PastRecord): UnwriteDecision {
  const leftOut = { path, past, current: undefined, difference: undefined };
  if (!written.acl || !current) return leftOut;
  if (!current.stat || !current.acl) return 'unreadable';
  const isSameNode = current.kind === 'ephemeral' && BigInt(current.stat.czxid) < written.lastZxid;
  if (!isSameNode) return leftOut;
  if (!differingFields(past, current).includes('acl')) return undefined;
  if (fieldsOverwrittenIn(current, written).includes('acl')) return 'changed';
  const record = { ...past, isDataKept: true, version: undefined };
  return { path, past: record, current, difference: { path, kind: 'changed', fields: ['acl'] } };
}

const wasChangedByOthers = ({ written, isShared }: NodeStates, current: TreeRecord): boolean =>
  isShared || fieldsOverwrittenIn(current, written).length > 0;

function removeNode(states: NodeStates, removable: ReadonlySet<string>, { reportsParents }: Change): UnwriteDecision {
  const { path, written, current } = states;
  if (!current || written.isDeleted) return undefined;
  if (removable.has(path)) return { path, past: undefined, current, difference: { path, kind: 'extra', fields: [] } };
  if (!current.data) return 'unreadable';
  if (wasChangedByOthers(states, current)) return 'changed';
  // Otherwise, it is needed as the parent of newer znodes.
  return reportsParents && current.kind !== 'ephemeral' && current.data.length > 0 ? 'has-children' : undefined;
}

function fieldsOverwrittenIn(current: TreeRecord, { data, acl }: WrittenNode): readonly Field[] {
  // An interrupted undo has yet to give the znode its final ACL.
  const isUnfinished = isTemporaryAcl(current.acl ?? []);
  const expected = { data: data ?? null, acl: isUnfinished ? null : (acl ?? null), kind: null, ttlMs: null };
  return differingFields(expected, current);
}

/** Finds the znodes that the change has created, and below which nobody has written since. */
async function findRemovable(session: ZooKeeperSession, created: AsyncIterable<NodeStates>): Promise<Set<string>> {
  const all = await Array.fromAsync(created);
  const removable = new Set<string>();
  const removableChildren = new Map<string, number>();
  for (const states of all.reverse()) {
    const { path, written, current } = states;
    if (!current?.data || written.isDeleted || current.kind === 'ephemeral') continue;
    if (wasChangedByOthers(states, current)) continue;
    const stat = await session.exists(path);
    if (stat?.numChildren !== (removableChildren.get(path) ?? 0)) continue;
    removable.add(path);
    const parent = parentPath(path) ?? '/';
    removableChildren.set(parent, (removableChildren.get(parent) ?? 0) + 1);
  }
  return removable;
}

/** Yields the znodes of the change in tree order, or only those whose earlier state passes the filter. */
async function* readNodeStates(
  session: ZooKeeperSession,
  root: string,
  { past: tree, written: nodes, shared }: Change,
  signal: AbortSignal,
  filter: (past: PastRecord | undefined) => boolean = () => true,
): AsyncGenerator<NodeStates, void, undefined> {
  async function* readWritten(): AsyncGenerator<{ path: string; written: WrittenNode }, void, undefined> {
    const sorted = [...nodes].sort(([a], [b]) => comparePaths(a, b));
    for (const [path, written] of sorted) yield { path, written };
  }
  async function* readPairs(): AsyncGenerator<Omit<NodeStates, 'current'>, void, undefined> {
    for await (const { path, left: past, right } of pairByPath(tree.readRecords(), readWritten()))
      if (right && filter(past))
        yield { path: absolutePath(root, path), past, written: right.written, isShared: shared.has(path) };
  }
  for await (const batch of inBatches(readPairs(), CONCURRENCY)) {
    signal.throwIfAborted();
    yield* await Promise.all(
      batch.map(async (pair) => ({ ...pair, current: await readCurrentNode(session, pair.path) })),
    );
  }
}
