/** Reads the znodes that one deletion has removed from a tree. */
import { step } from '../../../runtime/step-observer.js';
import {
  isWithin,
  relativePath,
  Spool,
  type DeletedRecord,
  type PastTree,
  type Scratch,
  type TreeRecord,
} from '../../../znodes/index.js';
import type { Transaction } from '../../../zookeeper/files/index.js';
import { OP } from '../../../zookeeper/jute/index.js';
import { formatHex } from '../../../zookeeper/index.js';
import {
  loadData,
  lossHandler,
  readTransactionLogs,
  withProgress,
  type DataSource,
  type LoadedState,
  type ReadContext,
} from '../../data/index.js';
import { MAX_PAUSE_MS } from '../deletions/removal.js';
import { TRACKING_RULES, type TrackedNode } from './deleted-nodes.js';
import { DeletionReplay, type DeletionStart } from './deletion-replay.js';
import { DeletionSummary } from './deletion-summary.js';
import { EarlierUndo } from './earlier-undo.js';
import { selectDeletes, selectDeletesInRange, type OtherDeletes, type SelectedDeletes } from './select-deletes.js';

export interface DeletionRequest {
  /** The root of the tree, as the logs have it. */
  readonly root: string;
  /** The transaction with which the deletion starts. */
  readonly zxid: bigint;
  /** If set, the deletion is all that its session has deleted up to this zxid. */
  readonly until?: bigint;
  readonly acceptDataLoss: boolean;
}

export interface PastDeletion extends PastTree<DeletedRecord> {
  /** The last transaction before the deletion. */
  readonly zxid: string;
  readonly start: DeletionStart | undefined;
  readonly summary: DeletionSummary;
  readonly ephemeralCount: number;
  /** The number of deleted znodes that the damaged files do not contain. */
  readonly lostCount: number;
  /** What the session has deleted in the tree meanwhile. The paths are relative to the root. */
  readonly others: readonly OtherDeletes[];
}

/** The records of the result can be read as long as `scratch` is open, even after the source is closed. */
export async function readDeletion(
  source: DataSource,
  { root, zxid, until, acceptDataLoss }: DeletionRequest,
  context: ReadContext & { readonly scratch: Scratch },
): Promise<PastDeletion> {
  const { scratch, observer, signal } = context;
  const before = { text: formatHex(zxid), zxid };
  const state = await loadData(source, { before, acceptDataLoss }, () => new DeletionReplay(root, scratch), context);
  const onLoss = lossHandler(acceptDataLoss, observer);
  const stepName = 'read the deletion';
  const trackedSource = withProgress(source, signal, (note) => observer.update(stepName, note));
  return step(context, stepName, async () => {
    const faults = { onLoss, warn: (text: string) => observer.warn(text) };
    const selected =
      until === undefined
        ? await selectDeletes(trackedSource, root, zxid)
        : await selectDeletesInRange(trackedSource, root, { zxid, until }, faults);
    if (selected) await followLogs(trackedSource, state, selected, { onLoss, isEndKnown: until !== undefined });
    const { nodes, start, ephemeralCount, deleteRequests } = state.visitor;
    const settings = state.visitor.settings.entries;
    const readNodes = await nodes.finish(signal);
    const deleted = await keepDeleted(readNodes(), root, { scratch, signal, onLoss });
    const others = (selected?.others ?? [])
      .filter(({ area }) => isWithin(root, area))
      .map((other) => ({ ...other, area: relativePath(root, other.area) }));
    return { ...deleted, zxid: formatHex(state.zxid), start, ephemeralCount, deleteRequests, settings, others };
  });
}

/** Reads the logs to their end, because later creations raise the sequence counters. */
async function followLogs(
  source: DataSource,
  { zxid, visitor: replay }: LoadedState<DeletionReplay>,
  selected: SelectedDeletes,
  { onLoss, isEndKnown }: { readonly onLoss: (message: string) => void; readonly isEndKnown: boolean },
): Promise<void> {
  let mayContinue = !isEndKnown;
  for await (const { fault, transactions } of readTransactionLogs(source, zxid)) {
    if (fault?.kind === 'loss' && mayContinue) onLoss(`${fault.message}. The deletion may continue there`);
    for (const transaction of transactions) {
      replay.follow(transaction, selected);
      mayContinue &&= !isAfterEnd(transaction, selected);
    }
  }
}

function isAfterEnd({ zxid, timeMs, session, type }: Transaction, { first, last }: SelectedDeletes): boolean {
  if (zxid < last.zxid) return false;
  // The servers remove each expired znode for its own reason.
  if (first.session === 0n) return true;
  return (type === OP.close && session === first.session) || timeMs - last.timeMs > MAX_PAUSE_MS;
}

interface SelectContext {
  readonly scratch: Scratch;
  readonly signal: AbortSignal;
  readonly onLoss: (message: string) => void;
}

/** Keeps the deleted znodes and their ancestors. `nodes` must be in tree order. */
async function keepDeleted(
  nodes: AsyncIterable<TrackedNode>,
  root: string,
  { scratch, signal, onLoss }: SelectContext,
): Promise<PastTree<DeletedRecord> & Pick<PastDeletion, 'summary' | 'lostCount'>> {
  const parents = new Map<string, TreeRecord>();
  const selected = new Spool(scratch, TRACKING_RULES);
  const summary = new DeletionSummary(root);
  const earlierUndo = new EarlierUndo();
  /** The znodes of the current branch that are not selected yet. */
  let branch: TrackedNode[] = [];
  let lostCount = 0;
  for await (const node of nodes) {
    signal.throwIfAborted();
    const { path, change, deleted } = node;
    if (change.type !== 'created') {
      onLoss(`the files do not contain the deleted znode "${path}"`);
      lostCount += 1;
      continue;
    }
    if (!isWithin(root, path)) {
      parents.set(path, change.record);
      continue;
    }
    branch = [...branch.filter((other) => isWithin(other.path, path)), node];
    if (!deleted) continue;
    for (const needed of branch.splice(0)) selected.add(needed);
    summary.add(path, change.createdMs, deleted);
    earlierUndo.add(node);
  }
  async function* readRecords(): AsyncGenerator<DeletedRecord, void, undefined> {
    for await (const node of selected) yield toRecord(root, node, earlierUndo.hasRestored(node));
  }
  return { parents, summary, lostCount, readRecords };
}

function toRecord(root: string, { path, change, deleted }: TrackedNode, wasRestored: boolean): DeletedRecord {
  const { record, version } = change;
  return {
    ...record,
    path: relativePath(root, path),
    version,
    deletedAt: deleted && formatHex(deleted.zxid),
    wasRestored,
  };
}
