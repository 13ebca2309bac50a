/** Goes through a server's files as ZooKeeper does at its start, and finds out whether anything is missing. */
import { ZkdError } from '../errors.js';
import { formatHex } from '../zookeeper/index.js';
import { findCut, notCovered, type Cut } from './find-cutoff.js';
import { changesOf, type LoggedChange } from './formats/changes.js';
import { Damage, onlyDamage, unpacked } from './formats/compressed.js';
import { snapshotsIn, zxidIn } from './formats/data-files.js';
import type { LogFault } from './formats/log-chain.js';
import { readSnapshot, type Snapshot } from './formats/snapshot.js';
import type { Transaction } from './formats/transaction-log.js';
import { OP } from '../zookeeper/jute/index.js';
import { formatStamp, type LogPoint } from './log-point.js';
import { readLogs } from './read-logs.js';
import { watchedSource, type DataSource, type ReadContext } from './sources/data-source.js';
import { LogExcerpts } from './sources/log-excerpts.js';

/** Gets the znodes of a snapshot, and then the changes after its beginning. Some of those are in the snapshot too. */
export interface DataVisitor {
  visit(change: LoggedChange): void;
}

export interface LoadRequest {
  readonly before?: LogPoint | undefined;
  /** Take the data as far as it is whole. */
  readonly acceptDataLoss: boolean;
}

export interface LoadedState<Visitor extends DataVisitor = DataVisitor> {
  /** The one snapshot, without compression, and the parts of logs that make up the state. */
  readonly source: DataSource;
  /** The last change. Its time is unknown if no log has it. */
  readonly zxid: bigint;
  readonly timeMs: number | undefined;

  readonly sessions: ReadonlySet<bigint>;
  /** Of the largest transaction. */
  readonly largestBytes: number;
  readonly visitor: Visitor;
}

interface Attempt<Visitor extends DataVisitor> extends LoadedState<Visitor> {
  readonly faults: readonly LogFault[];
  /** The snapshot has parts of changes that no log has. */
  readonly isBlurred: boolean;
}

/**
 * Takes the newest snapshot that fits, each with a new visitor. Rejects with `refused` if data is damaged or missing,
 * or does not cover the moment.
 */
export async function loadData<Visitor extends DataVisitor>(
  files: DataSource,
  request: LoadRequest,
  newVisitor: () => Visitor,
  { observer, signal }: ReadContext,
): Promise<LoadedState<Visitor>> {
  const step = 'check the snapshots and logs';
  observer.start(step);
  const source = watchedSource(files, signal, (note) => observer.update(step, note));
  const { before } = request;
  const cut = before && (await findCut(source, before));
  if (before && !cut) throw await notCovered(source, before);
  const { best, damaged } = await tryEach(source, cut, newVisitor);
  if (!best)
    throw before
      ? await notCovered(source, before)
      : new ZkdError('refused', `The data has no whole snapshot: ${damaged.join('; ')}`);
  const loss = describeLoss(best);
  if (loss !== undefined && !request.acceptDataLoss)
    throw incompleteData([loss, ...damaged].join('\n'), { wholeUntil: formatHex(best.zxid) });
  const torn = best.faults.filter(({ kind }) => kind === 'torn').map(({ message }) => message);
  for (const text of [...damaged.map((one) => `${one}; taking an older snapshot`), ...torn, ...(loss ? [loss] : [])])
    observer.warn(text);
  if (source.warning !== undefined) observer.warn(source.warning);
  observer.end(step, 'done', `up to ${formatStamp(best)}`);
  return best;
}

export const incompleteData = (why: string, details: object = {}): ZkdError =>
  new ZkdError('refused', `The data is damaged or incomplete: ${why}`, {
    suggestions: ['Take the files of another server, or another backup', 'The same command with --accept-data-loss'],
    details: { ...details, override: '--accept-data-loss' },
  });

function describeLoss(attempt: Attempt<DataVisitor>): string | undefined {
  const loss = attempt.faults.find(({ kind }) => kind === 'loss');
  const blur = attempt.isBlurred ? ', and the snapshot has parts of later ones' : '';
  return loss && `${loss.message}. All changes up to ${formatStamp(attempt)} are there${blur}`;
}

async function tryEach<Visitor extends DataVisitor>(
  source: DataSource,
  cut: Cut | undefined,
  newVisitor: () => Visitor,
) {
  const damaged: string[] = [];
  const known: bigint[] = [];
  let best: Attempt<Visitor> | undefined;
  for (const name of snapshotsIn([...source.files.data.keys()])) {
    if (cut && zxidIn(name) >= cut.zxid) continue;
    const visitor = newVisitor();
    const snapshot = await readSnapshot(source.read('data', name), (node) =>
      visitor.visit({ type: 'created', ...node }),
    ).catch(onlyDamage);
    if (snapshot instanceof Damage) {
      damaged.push(`${name} is damaged or unfinished: ${snapshot.message}`);
      continue;
    }
    // A member may have written it after the ensemble was queried, or while it had proposals that were discarded.
    if (source.ensemble && !source.ensemble.committed.has(snapshot.reach)) continue;
    known.push(snapshot.reach);
    if (cut && snapshot.reach > cut.latest) continue;
    const attempt = await replay(source, { ...snapshot, name }, visitor, { cutAt: cut?.zxid, known });
    if (best && attempt.zxid < best.zxid) break;
    best = attempt;
    if (!best.isBlurred) break;
  }
  return { best, damaged };
}

async function replay<Visitor extends DataVisitor>(
  source: DataSource,
  snapshot: Snapshot & { readonly name: string },
  visitor: Visitor,
  { cutAt, known }: { readonly cutAt: bigint | undefined; readonly known: readonly bigint[] },
): Promise<Attempt<Visitor>> {
  const start = zxidIn(snapshot.name);
  const sessions = new Set(snapshot.sessions);
  const logs = new LogExcerpts({ isCombined: source.ensemble !== undefined });
  const faults: LogFault[] = [];
  let last: Transaction | undefined;
  let largestBytes = 0;
  for await (const { fault, transactions, server } of readLogs(source, start, known)) {
    if (fault) faults.push(fault);
    if (fault?.kind === 'loss') break;
    const wanted = transactions.filter(({ zxid }) => cutAt === undefined || zxid < cutAt);
    for (last of wanted) {
      if (last.type === OP.open) sessions.add(last.session);
      if (last.type === OP.close) sessions.delete(last.session);
      largestBytes = Math.max(largestBytes, last.largestBytes);
      logs.add(last, server);
      for (const change of changesOf(last)) visitor.visit(change);
    }
    if (wanted.length < transactions.length) break;
  }
  const zxid = last?.zxid ?? start;
  const used: DataSource = {
    files: { data: new Map([[`snapshot.${start.toString(16)}`, snapshot.sizeBytes]]), datalog: logs.listing },
    read: (folder, name) => (folder === 'data' ? unpacked(source.read(folder, snapshot.name)) : logs.read(name)),
  };
  return {
    source: used,
    zxid,
    timeMs: last?.timeMs,
    sessions,
    largestBytes,
    visitor,
    faults,
    isBlurred: snapshot.reach > zxid,
  };
}
