/** Plans how to create deleted znodes again, without changing any znode that another client has written. */
import { inBatches } from '../../runtime/async/in-batches.js';
import { parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { absolutePath, isWithin } from '../tree/tree-path.js';
import { CONCURRENCY } from '../tree/pace.js';
import { findClosedParents, type ClosedParent, type ParentState } from './closed-parents.js';
import { asPersistent, type ComparedNode, type PastRecord, type PastTree } from './compare-past.js';
import { KnownAncestors } from './known-ancestors.js';
import { readCurrentNode } from './read-current.js';
import type { TreeRecord } from './record-format.js';
import { planWrites, sparingOthers, type OnRestored, type PlanOptions, type RevertPlan } from './revert-plan.js';
import { differingFields, type Field } from './same-node.js';
import { finalAclOf, isTemporaryAcl } from './temporary-acl.js';

/** A deleted znode, or an ancestor of one. */
export interface DeletedRecord extends PastRecord {
  /** The zxid of the delete. It is undefined for an ancestor, which is created only if it is missing. */
  readonly deletedAt: string | undefined;
  /** Whether an earlier undo has brought the znode back. */
  readonly wasRestored: boolean;
}

/** A deleted znode that exists again, but not as it was. */
export interface RecreatedNode {
  readonly path: string;
  /** What differs. It is empty if the znode cannot be read. */
  readonly fields: readonly Field[];
  readonly deletedAt: string;
}

/** What has happened to the deleted znodes since their deletion. */
export interface LaterChanges {
  /** The first `MAX_RECREATED` of the znodes that `recreatedCount` counts. */
  readonly recreated: RecreatedNode[];
  recreatedCount: number;
  /** The number of znodes that were restored and then deleted again. They stay deleted. */
  consumedCount: number;
  /** The number of ancestors that were deleted separately, and have to be created too. */
  ancestorCount: number;
}

export interface UndeletePlan extends RevertPlan {
  readonly later: Readonly<LaterChanges>;
  /** The existing znodes whose deleted children cannot be created. */
  readonly closedParents: readonly ClosedParent[];
  /** How many of the planned znodes stay deleted for that reason. */
  readonly blockedCount: number;
}

const MAX_RECREATED = 1000;

/** Compares only the deleted znodes and their ancestors with the servers, however large the rest of the tree is. */
export async function planUndelete(
  session: ZooKeeperSession,
  root: string,
  past: PastTree<DeletedRecord>,
  options: Omit<PlanOptions, 'prune'>,
): Promise<UndeletePlan> {
  const later: LaterChanges = { recreated: [], recreatedCount: 0, consumedCount: 0, ancestorCount: 0 };
  const knownParents = new Map<string, ParentState>();
  const compare = (onRestored?: OnRestored) =>
    selectWrites(readCurrentNodes(session, root, past, options.signal), later, knownParents, onRestored);
  const comparison = { compare, past, mode: 'create' } as const;
  const plan = await planWrites(session, root, comparison, { ...options, prune: false });
  const counts = await countByExistingParent(plan);
  const closedParents = await findClosedParents(session, counts.keys(), knownParents);
  const blockedCount = closedParents.reduce((sum, { path }) => sum + (counts.get(path) ?? 0), 0);
  return { ...sparingOthers(plan), later, closedParents, blockedCount };
}

/** Counts the znodes that the plan creates, by the nearest existing ancestor. */
async function countByExistingParent({ changes, changeCount, parents }: RevertPlan): Promise<Map<string, number>> {
  const [topParent] = parents;
  if (topParent) return new Map([[parentPath(topParent.path) ?? '/', parents.length + changeCount]]);
  const counts = new Map<string, number>();
  let missingRoot: string | undefined;
  for await (const { path, kind } of changes) {
    if (kind !== 'missing') continue;
    if (missingRoot === undefined || !isWithin(missingRoot, path)) missingRoot = path;
    const parent = parentPath(missingRoot) ?? '/';
    counts.set(parent, (counts.get(parent) ?? 0) + 1);
  }
  return counts;
}

interface NodePair {
  readonly path: string;
  readonly past: DeletedRecord;
  readonly current: TreeRecord | undefined;
}

/** Yields the znodes to write, and adds the existing parents of missing znodes to `knownParents`. */
async function* selectWrites(
  pairs: AsyncIterable<NodePair>,
  later: LaterChanges,
  knownParents: Map<string, ParentState>,
  onRestored: OnRestored | undefined,
): AsyncGenerator<ComparedNode, void, undefined> {
  /** The consumed znodes of the current branch. They come back only if a descendant needs them. */
  let consumed: NodePair[] = [];
  const ancestors = new KnownAncestors();
  for await (const pair of pairs) {
    const { path, past, current } = pair;
    ancestors.add(path, current);
    const parent = current ? undefined : ancestors.findParent(path);
    if (parent) knownParents.set(parentPath(path) ?? '/', { kind: parent.kind, acl: parent.acl });
    consumed = consumed.filter((other) => isWithin(other.path, path));
    if (current) {
      yield* keepExisting(pair, current, later, onRestored);
    } else if (past.wasRestored) {
      consumed.push(pair);
      later.consumedCount += 1;
    } else {
      if (past.deletedAt === undefined) later.ancestorCount += 1;
      later.consumedCount -= consumed.length;
      for (const missing of [...consumed.splice(0), pair])
        yield { ...missing, difference: { path: missing.path, kind: 'missing', fields: [] } };
    }
  }
}

/** Records how an existing znode differs, and yields it if its counter or its temporary ACL may need work. */
function* keepExisting(
  pair: NodePair,
  current: TreeRecord,
  later: LaterChanges,
  onRestored: OnRestored | undefined,
): Generator<ComparedNode, void, undefined> {
  const { path, past } = pair;
  const { deletedAt } = past;
  const fields = differingFields(asPersistent(past), { ...current, acl: current.acl && finalAclOf(current.acl) });
  if (deletedAt !== undefined && (fields.length > 0 || !current.data)) {
    later.recreatedCount += 1;
    if (later.recreated.length < MAX_RECREATED) later.recreated.push({ path, fields, deletedAt });
  } else if (deletedAt !== undefined) {
    onRestored?.(path, ['created']);
  }
  // An interrupted restore has created this znode, and has yet to finish it.
  if (current.acl && isTemporaryAcl(current.acl))
    yield { ...pair, difference: { path, kind: 'changed', fields: ['acl'] } };
  else if (current.kind === 'persistent') yield { ...pair, difference: undefined };
}

async function* readCurrentNodes(
  session: ZooKeeperSession,
  root: string,
  tree: PastTree<DeletedRecord>,
  signal: AbortSignal,
): AsyncGenerator<NodePair, void, undefined> {
  await session.sync(root);
  let missingRoot: string | undefined;
  const isKnownMissing = (path: string): boolean => missingRoot !== undefined && isWithin(missingRoot, path);
  const readPair = async (past: DeletedRecord): Promise<NodePair> => {
    const path = absolutePath(root, past.path);
    return { path, past, current: isKnownMissing(path) ? undefined : await readCurrentNode(session, path) };
  };
  for await (const batch of inBatches(tree.readRecords(), CONCURRENCY)) {
    signal.throwIfAborted();
    for (const pair of await Promise.all(batch.map(readPair))) {
      if (!pair.current && !isKnownMissing(pair.path)) missingRoot = pair.path;
      yield pair;
    }
  }
}
