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
import { formatHex } from '../../../zookeeper/index.js';
import {
  incompleteDataError,
  loadData,
  readTransactionLogs,
  withProgress,
  type DataSource,
  type LoadedState,
  type ReadContext,
} from '../../data/index.js';
import { TRACKING_RULES, type TrackedNode } from './deleted-nodes.js';
import { DeletionReplay, type DeletionStart } from './deletion-replay.js';
import { DeletionSummary } from './deletion-summary.js';
import { QueueEntries } from './queue-entries.js';

export interface DeletionRequest {
  /** The root of the tree, as the logs have it. */
  readonly root: string;
  /** The transaction with which the deletion starts. */
  readonly zxid: bigint;
  readonly acceptDataLoss: boolean;
}

export interface PastDeletion extends PastTree<DeletedRecord> {
  /** The last transaction before the deletion. */
  readonly zxid: string;
  readonly start: DeletionStart | undefined;
  readonly summary: DeletionSummary;
  readonly ephemeralCount: number;
  readonly omittedEntries?: QueueEntries;
}

/** The records of the result can be read as long as `scratch` is open, even after the source is closed. */
export async function readDeletion(
  source: DataSource,
  { root, zxid, acceptDataLoss }: DeletionRequest,
  context: ReadContext & { readonly scratch: Scratch },
): Promise<PastDeletion> {
  const { scratch, observer, signal } = context;
  const before = { text: formatHex(zxid), zxid };
  const state = await loadData(
    source,
    { before, acceptDataLoss },
    () => new DeletionReplay(root, zxid, scratch),
    context,
  );
  const onLoss = (message: string): void => {
    if (!acceptDataLoss) throw incompleteDataError(message);
    observer.warn(`The data is damaged or incomplete: ${message}`);
  };
  const stepName = 'read the deletion';
  const trackedSource = withProgress(source, signal, (note) => observer.update(stepName, note));
  return step(context, stepName, async () => {
    await followLogs(trackedSource, state, onLoss);
    const { nodes, start, ephemeralCount } = state.visitor;
    const readNodes = await nodes.finish(signal);
    const facts = { zxid: formatHex(state.zxid), start, ephemeralCount };
    const selectContext = { scratch, signal, onLoss };
    const omittedEntries = new QueueEntries(root);
    const selection = await selectDeleted(omittedEntries.omitFrom(readNodes()), root, selectContext);
    if (selection.summary.nodeCount > 0) return { ...facts, ...selection, omittedEntries };
    // If the deletion has nothing but queue entries, those are what the user wants back.
    return { ...facts, ...(await selectDeleted(readNodes(), root, selectContext)) };
  });
}

/** Reads the logs to their end, because later creations raise the sequence counters. */
async function followLogs(
  source: DataSource,
  { zxid, visitor: replay }: LoadedState<DeletionReplay>,
  onLoss: (message: string) => void,
): Promise<void> {
  for await (const { fault, transactions } of readTransactionLogs(source, zxid)) {
    if (fault?.kind === 'loss' && !replay.hasEnded) onLoss(`${fault.message}. The deletion may continue there`);
    for (const transaction of transactions) replay.follow(transaction);
    if (replay.hasEnded && !replay.start) return;
  }
}

interface SelectContext {
  readonly scratch: Scratch;
  readonly signal: AbortSignal;
  readonly onLoss: (message: string) => void;
}

/** Keeps the deleted znodes and their ancestors. `nodes` must be in tree order. */
async function selectDeleted(
  nodes: AsyncIterable<TrackedNode>,
  root: string,
  { scratch, signal, onLoss }: SelectContext,
): Promise<PastTree<DeletedRecord> & Pick<PastDeletion, 'summary'>> {
  const parents = new Map<string, TreeRecord>();
  const selected = new Spool(scratch, TRACKING_RULES);
  const summary = new DeletionSummary(root);
  /** The znodes of the current branch that are not selected yet. */
  let branch: TrackedNode[] = [];
  for await (const node of nodes) {
    signal.throwIfAborted();
    const { path, change, deleted } = node;
    if (change.type !== 'created') {
      onLoss(`the files do not contain the deleted znode "${path}"`);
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
    if (node.repeatedAt !== undefined) summary.addRepeat(node.repeatedAt);
  }
  async function* readRecords(): AsyncGenerator<DeletedRecord, void, undefined> {
    for await (const node of selected) yield toRecord(root, node);
  }
  return { parents, summary, readRecords };
}

function toRecord(root: string, { path, change, deleted, recreatedWith }: TrackedNode): DeletedRecord {
  const { record, version } = change;
  const wasRestored = Boolean(deleted && record.data && recreatedWith?.equals(record.data));
  return {
    ...record,
    path: relativePath(root, path),
    version,
    deletedAt: deleted && formatHex(deleted.zxid),
    wasRestored,
  };
}
