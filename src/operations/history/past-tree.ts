/**
 * Reads a subtree as it was at a point in time, directly from the files. A temporary server would not show which znodes
 * are containers or have a TTL, and would remove those while it runs.
 */
import { ZkdError } from '../../errors.js';
import {
  isWithin,
  PathSorter,
  relativePath,
  type PastRecord,
  type PastTree,
  type Scratch,
  type TreeRecord,
} from '../../znodes/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { changesOf, type LoggedChange, type TransactionHeader } from '../../zookeeper/files/index.js';
import {
  formatStamp,
  loadData,
  readTransactionLogs,
  type DataSource,
  type DataVisitor,
  type LoadedState,
  type LoadRequest,
  type ReadContext,
} from '../data/index.js';
import { isRelated, parentCounterChange, REPLAY_RULES, toNodeChange, type NodeChange } from './node-changes.js';
import { SettingsLog } from './settings-log.js';
import { step } from '../../runtime/step-observer.js';

export interface PastTreeRequest extends LoadRequest {
  /** Whether the root may have been missing or ephemeral. */
  readonly acceptsAnyRoot?: boolean;
  /** Selects the changes after the point in time that are applied nevertheless. */
  readonly keepsLater?: (transaction: TransactionHeader, change: LoggedChange) => boolean;
}

/** Collects the changes of a tree and of the parents of its root. */
class SubtreeVisitor implements DataVisitor {
  readonly changes: PathSorter<NodeChange>;
  readonly settings = new SettingsLog();

  constructor(
    readonly root: string,
    scratch: Scratch,
  ) {
    this.changes = new PathSorter(scratch, REPLAY_RULES);
  }

  visit(change: LoggedChange, zxid?: bigint): void {
    this.settings.load(change, zxid);
    this.apply(change);
  }

  apply(change: LoggedChange): void {
    if (isRelated(this.root, change.path)) this.changes.add(toNodeChange(change));
    this.recordCounter(change);
  }

  recordCounter(change: LoggedChange): void {
    const counter = parentCounterChange(change);
    if (counter && isRelated(this.root, counter.path)) this.changes.add(counter);
  }
}

/** Collects a tree with and without the changes of the logs. */
class TwoStateVisitor implements DataVisitor {
  readonly snapshot: SubtreeVisitor;
  readonly logged: SubtreeVisitor;
  /** The versions that the ACLs had before their first change in the logs. A deletion makes that unknown. */
  readonly aclVersions = new Map<string, number | undefined>();

  constructor(root: string, scratch: Scratch) {
    this.snapshot = new SubtreeVisitor(root, scratch);
    this.logged = new SubtreeVisitor(root, scratch);
  }

  visit(change: LoggedChange, zxid?: bigint): void {
    if (zxid === undefined) this.snapshot.visit(change);
    this.logged.visit(change, zxid);
    if (this.aclVersions.has(change.path)) return;
    if (change.type === 'acl') this.aclVersions.set(change.path, change.aclVersion - 1);
    if (change.type === 'deleted') this.aclVersions.set(change.path, undefined);
  }
}

/**
 * Reads the tree at `root`. Rejects with `not-found` if that znode did not exist, or was ephemeral. The records can be
 * read as long as `scratch` is open, even after the source is closed.
 */
export async function readPastTree(
  source: DataSource,
  root: string,
  request: PastTreeRequest,
  context: ReadContext & { readonly scratch: Scratch },
): Promise<PastTree & { readonly zxid: string }> {
  const state = await loadData(source, request, () => new SubtreeVisitor(root, context.scratch), context);
  if (request.before) await followLaterChanges(source, state, request, context);
  const { tree, rootRecord } = await sortTree(state.visitor, context);
  const hasPersistentRoot = rootRecord !== undefined && rootRecord.kind !== 'ephemeral';
  if (!hasPersistentRoot && !request.acceptsAnyRoot) throw missingRootError(root, rootRecord, state);
  return { ...tree, zxid: formatHex(state.zxid) };
}

/** Reads the tree at `root` as its snapshot has it, and after the logs. Rejects with `not-found` if neither has it. */
export async function readLoggedTrees(
  source: DataSource,
  root: string,
  request: LoadRequest,
  context: ReadContext & { readonly scratch: Scratch },
): Promise<{ snapshot: PastTree; logged: PastTree & { readonly zxid: string }; state: LoadedState }> {
  const state = await loadData(source, request, () => new TwoStateVisitor(root, context.scratch), context);
  const snapshot = await sortTree(state.visitor.snapshot, context, state.visitor.aclVersions);
  const logged = await sortTree(state.visitor.logged, context);
  if (!snapshot.rootRecord && !logged.rootRecord) throw missingRootError(root, undefined, state);
  return { snapshot: snapshot.tree, logged: { ...logged.tree, zxid: formatHex(state.zxid) }, state };
}

function missingRootError(root: string, record: TreeRecord | undefined, state: LoadedState): ZkdError {
  const problem = record ? 'was ephemeral' : 'did not exist';
  return new ZkdError('not-found', `Znode "${root}" ${problem} at ${formatStamp(state)}`, {
    suggestions: ['Use "znode history" with the same files to see when it was created and deleted'],
    details: { path: root },
  });
}

async function sortTree(
  { root, changes, settings }: SubtreeVisitor,
  context: ReadContext,
  aclVersions?: ReadonlyMap<string, number | undefined>,
): Promise<{ tree: PastTree; rootRecord: TreeRecord | undefined }> {
  const readNodes = await sortChanges(changes, context);
  const parents = new Map<string, TreeRecord>();
  let rootRecord: TreeRecord | undefined;
  // The parents sort before the root.
  for await (const { path, record } of readNodes()) {
    if (path === root) rootRecord = record;
    if (isWithin(root, path)) break;
    parents.set(path, record);
  }
  async function* readRecords(): AsyncGenerator<PastRecord, void, undefined> {
    for await (const { path, record, version, createdMs } of readNodes())
      if (isWithin(root, path))
        yield { ...record, path: relativePath(root, path), version, createdMs, aclVersion: aclVersions?.get(path) };
  }
  return { tree: { readRecords, parents, settings: settings.entries }, rootRecord };
}

/** Records the settings after the restored point, and the counters, so that no sequence number is used twice. */
async function followLaterChanges(
  source: DataSource,
  { zxid, visitor }: LoadedState<SubtreeVisitor>,
  { keepsLater }: PastTreeRequest,
  { signal }: ReadContext,
): Promise<void> {
  for await (const { transactions } of readTransactionLogs(source, zxid)) {
    signal.throwIfAborted();
    for (const transaction of transactions)
      for (const change of changesOf(transaction)) {
        visitor.settings.follow(change, transaction.zxid);
        if (keepsLater?.(transaction, change)) visitor.apply(change);
        else visitor.recordCounter(change);
      }
  }
}

function sortChanges(
  changes: PathSorter<NodeChange>,
  context: ReadContext,
): Promise<() => AsyncGenerator<NodeChange, void, undefined>> {
  const sort = async () => changes.finish(context.signal);
  return changes.needsMergePass ? step(context, 'sort the znodes', sort) : sort();
}
