/** Replays a server's files as ZooKeeper does when it starts, and checks whether anything is missing. */
import { ZkdError } from '../../errors.js';
import { ACCEPT_DATA_LOSS } from '../../runtime/text/suggestion.js';
import { formatHex } from '../../zookeeper/index.js';
import { findCutoff, notCoveredError, type Cutoff } from './find-cutoff.js';
import {
  catchDamage,
  changesOf,
  DamageError,
  decompress,
  readSnapshot,
  snapshotsIn,
  zxidIn,
  type LoggedChange,
  type Snapshot,
  type Transaction,
} from '../../zookeeper/files/index.js';
import type { LogFault } from './formats/log-chain.js';
import { OP } from '../../zookeeper/jute/index.js';
import { warnAboutLaterSnapshot, type ReplayedSnapshot } from './later-snapshot.js';
import { formatStamp, type LogPoint } from './log-point.js';
import { readTransactionLogs } from './read-logs.js';
import { takeBytes, withProgress, type DataSource, type ReadContext } from './sources/data-source.js';
import { withEmptySnapshot } from './sources/empty-start.js';
import { isCommitted } from './sources/find-committed.js';
import { readFromAnyMember } from './sources/lost-members.js';
import { LogExcerpts } from './sources/log-excerpts.js';
import { startsWithFirstTransaction } from './sources/take-stock.js';
import { step } from '../../runtime/step-observer.js';

/**
 * Receives the znodes of a snapshot, and then all changes since the snapshot was started. The snapshot may already
 * contain some of these changes.
 */
export interface DataVisitor {
  /** A znode of the snapshot has no zxid. */
  visit(change: LoggedChange, zxid?: bigint): void;
}

export interface LoadRequest {
  readonly before?: LogPoint;
  /** Whether to load damaged data up to the first loss, instead of rejecting it. */
  readonly acceptDataLoss: boolean;
}

export interface LoadedState<Visitor extends DataVisitor = DataVisitor> extends Pick<
  Snapshot,
  'treeBytes' | 'hasLegacyTtl' | 'lastModification'
> {
  /** The uncompressed snapshot and the parts of the logs that make up the state. */
  readonly source: DataSource;
  /** The zxid of the last change. `timeMs` is the time of that change, or undefined if no log contains it. */
  readonly zxid: bigint;
  readonly timeMs: number | undefined;

  readonly sessions: ReadonlySet<bigint>;
  /** The size of the largest transaction. */
  readonly largestBytes: number;
  /** Whether the logs were written with digests and `closeSessionTxn.enabled=false`. */
  readonly hasBareClose: boolean;
  /** Whether the snapshot contains parts of changes that are in no log. */
  readonly hasUnloggedChanges: boolean;
  readonly visitor: Visitor;
}

interface Attempt<Visitor extends DataVisitor> extends LoadedState<Visitor>, ReplayedSnapshot {
  readonly faults: readonly LogFault[];
}

/**
 * Loads the newest usable snapshot and the logs after it. Each snapshot that is tried gets a new visitor. Rejects with
 * `refused` if data is damaged or missing, or does not cover the requested point in time.
 */
export function loadData<Visitor extends DataVisitor>(
  files: DataSource,
  request: LoadRequest,
  createVisitor: () => Visitor,
  context: ReadContext,
): Promise<LoadedState<Visitor>> {
  const { observer, signal } = context;
  const stepName = 'check the snapshots and logs';
  const source = withProgress(files, signal, (note) => observer.update(stepName, note));
  return step(context, stepName, () => loadBestState(source, request, createVisitor, context), {
    note: (state) => `up to ${formatStamp(state)}`,
  });
}

async function loadBestState<Visitor extends DataVisitor>(
  source: DataSource,
  { before, acceptDataLoss }: LoadRequest,
  createVisitor: () => Visitor,
  { observer }: ReadContext,
): Promise<LoadedState<Visitor>> {
  const cutoff = before ? await findCutoff(source, before) : cutoffAtEnd(source);
  if (before && !cutoff) throw await notCoveredError(source, before);
  const { best: fromSnapshot, damaged } = await findBestSnapshot(source, cutoff, createVisitor);
  const hasNoSnapshot = damaged.length === source.files.data.size;
  const best = hasNoSnapshot ? await replayFromStart(source, cutoff, createVisitor) : fromSnapshot;
  if (!best && before) throw await notCoveredError(source, before);
  if (!best) throw new ZkdError('refused', `The data has no intact snapshot: ${damaged.join('; ')}`);
  const laterSnapshot = await warnAboutLaterSnapshot(source, best);
  if (laterSnapshot !== undefined) observer.warn(laterSnapshot);
  const loss = describeLoss(best);
  if (loss !== undefined && !acceptDataLoss)
    throw incompleteDataError([loss, ...damaged].join('\n'), { wholeUntil: formatHex(best.zxid) });

  for (const damage of damaged) observer.warn(hasNoSnapshot ? damage : `${damage}; using an older snapshot`);
  if (hasNoSnapshot) observer.warn('No snapshot can be used, so the logs are replayed from the first transaction');
  if (!source.completeUntil && source.files.datalog.size === 0)
    observer.warn(
      'A snapshot alone is not exact. Without transaction logs, changes made after it started are missing or incomplete',
    );
  for (const { kind, message } of best.faults) if (kind === 'torn') observer.warn(message);
  if (loss !== undefined) observer.warn(`The data is damaged or incomplete: ${loss}`);
  if (source.warning !== undefined) observer.warn(source.warning);
  return best;
}

const cutoffAtEnd = ({ endsAt }: DataSource): Cutoff | undefined =>
  endsAt === undefined ? undefined : { zxid: endsAt + 1n };

/** Applies the logs to an empty tree, if they start with the first transaction. */
async function replayFromStart<Visitor extends DataVisitor>(
  source: DataSource,
  cutoff: Cutoff | undefined,
  createVisitor: () => Visitor,
): Promise<Attempt<Visitor> | undefined> {
  // A backup and a running ensemble always have a snapshot, so without one their files are damaged.
  if (source.completeUntil || !(await startsWithFirstTransaction(source))) return undefined;
  const { best } = await findBestSnapshot(withEmptySnapshot(source), cutoff, createVisitor);
  return best;
}

/** Returns the function that rejects a loss in the files, or only warns about it if the user has accepted that. */
export const lossHandler =
  (acceptDataLoss: boolean, observer: ReadContext['observer']) =>
  (message: string): void => {
    if (!acceptDataLoss) throw incompleteDataError(message);
    observer.warn(`The data is damaged or incomplete: ${message}`);
  };

export const incompleteDataError = (reason: string, details: object = {}): ZkdError =>
  new ZkdError('refused', `The data is damaged or incomplete: ${reason}`, {
    suggestions: [
      'Use the files of another server, or another backup',
      `Run the same command with ${ACCEPT_DATA_LOSS}`,
    ],
    details: { ...details, override: '--accept-data-loss' },
  });

function describeLoss(attempt: Attempt<DataVisitor>): string | undefined {
  const loss = attempt.faults.find(({ kind }) => kind === 'loss');
  const laterChangesNote = attempt.hasUnloggedChanges ? ', and the snapshot contains parts of later changes' : '';
  return loss && `${loss.message}. All changes up to ${formatStamp(attempt)} are intact${laterChangesNote}`;
}

async function findBestSnapshot<Visitor extends DataVisitor>(
  source: DataSource,
  cutoff: Cutoff | undefined,
  createVisitor: () => Visitor,
) {
  const damaged: string[] = [];
  const knownZxids: bigint[] = [];
  let best: Attempt<Visitor> | undefined;
  for (const name of snapshotsIn([...source.files.data.keys()])) {
    if (cutoff && zxidIn(name) >= cutoff.zxid) continue;
    if (!(await isCommitted(source, zxidIn(name)))) continue;
    const visited = await readFromAnyMember(() => visitSnapshot(source, name, createVisitor()));
    if (!visited) continue;
    const { snapshot, visitor } = visited;
    if (snapshot instanceof DamageError) {
      damaged.push(`${name} is damaged or unfinished: ${snapshot.message}`);
      continue;
    }
    // A member may have written the snapshot after the ensemble was queried, or with proposals that were discarded.
    if (snapshot.maxZxid > zxidIn(name) && !(await isCommitted(source, snapshot.maxZxid))) continue;
    knownZxids.push(snapshot.maxZxid);
    if (cutoff?.latest !== undefined && snapshot.maxZxid > cutoff.latest) continue;
    const attempt = await replay(source, { ...snapshot, name }, visitor, {
      cutoffZxid: cutoff?.zxid,
      knownZxids,
    });
    if (best && attempt.zxid < best.zxid) break;
    best = attempt;
    if (!best.hasUnloggedChanges) break;
  }
  return { best, damaged };
}

async function visitSnapshot<Visitor extends DataVisitor>(source: DataSource, name: string, visitor: Visitor) {
  const reading = readSnapshot(source.read('data', name), (node) => visitor.visit({ type: 'created', ...node }));
  return { snapshot: await reading.catch(catchDamage), visitor };
}

async function replay<Visitor extends DataVisitor>(
  source: DataSource,
  snapshot: Snapshot & { readonly name: string },
  visitor: Visitor,
  { cutoffZxid, knownZxids }: { readonly cutoffZxid: bigint | undefined; readonly knownZxids: readonly bigint[] },
): Promise<Attempt<Visitor>> {
  const start = zxidIn(snapshot.name);
  const sessions = new Set(snapshot.sessions);
  const logs = new LogExcerpts({ isCombined: source.ensemble !== undefined });
  const faults: LogFault[] = [];
  let last: Transaction | undefined;
  let largestBytes = 0;
  let hasBareClose = false;
  for await (const { fault, transactions, server } of readTransactionLogs(source, start, knownZxids)) {
    const reached = last?.zxid ?? start;
    // What follows the requested state does not have to be intact.
    if (reached + 1n === cutoffZxid && reached >= snapshot.maxZxid) break;
    if (fault) faults.push(fault);
    if (fault?.kind === 'loss') break;
    const included = transactions.filter(({ zxid }) => cutoffZxid === undefined || zxid < cutoffZxid);
    for (const transaction of included) {
      if (transaction.type === OP.open) sessions.add(transaction.session);
      if (transaction.type === OP.close) sessions.delete(transaction.session);
      largestBytes = Math.max(largestBytes, transaction.largestBytes);
      hasBareClose ||= transaction.hasBareClose;
      logs.add(transaction, server);
      for (const change of changesOf(transaction)) visitor.visit(change, transaction.zxid);
      last = transaction;
    }
    if (included.length < transactions.length) break;
  }
  const zxid = last?.zxid ?? start;
  // A server with digests would mistake the last zxid for the digest, and no server needs that zxid.
  const usedBytes = snapshot.hasDigestPart ? snapshot.sizeBytes : snapshot.treeBytes;
  const usedSource: DataSource = {
    files: { data: new Map([[`snapshot.${start.toString(16)}`, usedBytes]]), datalog: logs.listing },
    read: (folder, name) =>
      folder === 'data' ? takeBytes(decompress(source.read(folder, snapshot.name)), usedBytes) : logs.read(name),
  };
  return {
    source: usedSource,
    snapshot,
    zxid,
    timeMs: last?.timeMs,
    sessions,
    largestBytes,
    hasBareClose,
    treeBytes: snapshot.treeBytes,
    hasLegacyTtl: snapshot.hasLegacyTtl,
    lastModification: snapshot.lastModification,
    visitor,
    faults,
    hasUnloggedChanges: snapshot.maxZxid > zxid,
  };
}
