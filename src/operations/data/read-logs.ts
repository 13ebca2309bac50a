/** Reads the logs of a server or an ensemble as one sequence of transactions. */
import type { CommittedRange } from './formats/committed-range.js';
import { snapshotZxids, type Transaction } from '../../zookeeper/files/index.js';
import { LogChain, type LogFault } from './formats/log-chain.js';
import type { DataSource } from './sources/data-source.js';
import { findCommitted } from './sources/find-committed.js';
import { readBehindDamage, readLogFiles, type LogEvent } from './sources/log-files.js';
import { catchLostMember } from './sources/lost-members.js';

/**
 * Consecutive transactions. Reading them in batches is several times faster than one by one. The transactions behind
 * damage have their own batches, which lie within the gap that the next fault describes.
 */
export interface LogBatch {
  /** The fault between the previous batch and this one, if any. */
  readonly fault?: LogFault;
  readonly transactions: readonly Transaction[];
  /** The server whose files contain the transactions. */
  readonly server: DataSource;
}

/** Yields the transactions after the zxid `after`, or from the oldest log. For `known`, see {@link LogChain}. */
export async function* readTransactionLogs(
  source: DataSource,
  after?: bigint,
  known: readonly bigint[] = [],
): AsyncGenerator<LogBatch, void, undefined> {
  const { files, completeUntil, ensemble, isReadOnce } = source;
  const committed = ensemble && (await findCommitted(ensemble, after));
  const snapshots = snapshotZxids(files.data).filter((zxid) => committed?.has(zxid) ?? true);
  const servers = ensemble?.members.map((member): DataSource => ({ ...member, isReadOnce })) ?? [source];
  const snapshotsByServer = new Map(servers.map((server) => [server, snapshotZxids(server.files.data)]));
  const reachedZxids = [...known, ...snapshots, completeUntil?.zxid ?? 0n];
  const chain = new LogChain(after, reachedZxids, committed);
  const mentionUnreadMembers = (fault: LogFault | undefined): LogFault | undefined =>
    fault?.kind === 'loss' && ensemble?.unread ? { ...fault, message: `${fault.message} (${ensemble.unread})` } : fault;
  const events = committed
    ? readMembers(servers, committed, { after, before: committed.last + 1n })
    : readLogFiles(source, (after ?? -1n) + 1n);
  let truncation: LogFault | undefined;
  for await (const event of events) {
    if ('transactions' in event) {
      for (const batch of splitAtFaults(event, snapshotsByServer.get(event.server) ?? [], chain))
        yield { ...batch, fault: mentionUnreadMembers(batch.fault) };
      continue;
    }
    const { reader, end, isLast } = event;
    chain.endLog(reader, end);
    if (end.kind === 'damaged' && source.skipsDamage && !ensemble)
      for await (const transactions of readBehindDamage(source, reader.file))
        yield { transactions: transactions.filter((transaction) => chain.isNew(transaction)), server: source };
    if (isLast && end.kind === 'bare' && !completeUntil)
      truncation = {
        kind: 'torn',
        message: `${reader.file} may be truncated: it ends at byte ${reader.usedBytes}, without the zeros that ZooKeeper preallocates`,
      };
  }
  yield { fault: mentionUnreadMembers(chain.finish(snapshots)) ?? truncation, transactions: [], server: source };
}

function splitAtFaults({ transactions, server }: LogBatch, snapshots: readonly bigint[], chain: LogChain): LogBatch[] {
  const batches: (LogBatch & { readonly transactions: Transaction[] })[] = [];
  for (const transaction of transactions) {
    if (!chain.isNew(transaction)) continue;
    const fault = chain.add(transaction, snapshots);
    if (fault || batches.length === 0) batches.push({ fault, transactions: [], server });
    batches.at(-1)?.transactions.push(transaction);
  }
  return batches;
}

/** Reads the logs of a member. If the member is lost, they end early, which leaves the rest to the other members. */
async function* readUntilLost(member: DataSource, from: bigint): AsyncGenerator<LogEvent, void, undefined> {
  try {
    yield* readLogFiles(member, from);
  } catch (error) {
    catchLostMember(error);
  }
}

/**
 * Yields the committed transactions between two zxids from the first member's logs. Gaps in those logs are filled from
 * the other members.
 */
async function* readMembers(
  [server, ...others]: readonly DataSource[],
  committed: CommittedRange,
  { after, before }: { readonly after: bigint | undefined; readonly before: bigint },
): AsyncGenerator<LogEvent, void, undefined> {
  let last = after;
  const isComplete = (): boolean => last !== undefined && committed.follows(last, before);
  if (!server || isComplete()) return;
  for await (const event of readUntilLost(server, (after ?? -1n) + 1n)) {
    if ('end' in event) {
      yield event;
      continue;
    }
    let transactions: Transaction[] = [];
    for (const transaction of event.transactions) {
      const { zxid } = transaction;
      if (zxid >= before) break;
      if ((last !== undefined && zxid <= last) || !committed.has(zxid)) continue;
      if (last !== undefined && !committed.follows(last, zxid)) {
        yield { server, transactions };
        yield* readMembers(others, committed, { after: last, before: zxid });
        transactions = [];
      }
      transactions.push(transaction);
      last = zxid;
    }
    yield { server, transactions };
    if (isComplete() || (event.transactions.at(-1)?.zxid ?? 0n) >= before) break;
  }
  yield* readMembers(others, committed, { after: last, before });
}
