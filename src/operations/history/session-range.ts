/** Reads what one session has done between two zxids that the user has chosen. Nothing is guessed here. */
import type { Transaction } from '../../zookeeper/files/index.js';
import { formatStamp, readTransactionLogs, type DataSource } from '../data/index.js';

/** The session is that of the transaction at `zxid`. Both ends are included. */
export interface SessionRange {
  readonly zxid: bigint;
  readonly until: bigint;
}

export interface RangeFaults {
  /** Called if the logs have a gap in the range. */
  readonly onLoss: (message: string) => void;
  readonly warn: (message: string) => void;
}

/** Passes the session's transactions to `visit`. There are none if the logs do not have the first one. */
export async function visitSessionRange(
  source: DataSource,
  { zxid, until }: SessionRange,
  { onLoss, warn }: RangeFaults,
  visit: (transaction: Transaction) => void,
): Promise<void> {
  let session: bigint | undefined;
  let last: Transaction | undefined;
  for await (const { fault, transactions } of readTransactionLogs(source, zxid - 1n)) {
    if (last && fault?.kind === 'loss') onLoss(`${fault.message}. That is between --before and --until`);
    for (const transaction of transactions) {
      if (transaction.zxid === zxid) session = transaction.session;
      if (session === undefined || transaction.zxid > until) return;
      if (transaction.session === session) visit(transaction);
      if (transaction.zxid === until) return;
      last = transaction;
    }
  }
  if (last) warn(`The logs end at ${formatStamp(last)}, which is before --until`);
}
