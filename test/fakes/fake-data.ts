/** The data of a fake server, which it keeps in a transaction log. The zxid of a write is its number. */
import { changesOf, LogReader, type Transaction } from '../../src/zookeeper/files/index.js';
import { formatLog } from '../../src/zookeeper/files/transaction-log.js';
import { OP } from '../../src/zookeeper/jute/index.js';
import { START_MS, stepsOf, type Step } from '../support/data-files.js';
import type { FakeContainer } from './fake-engine.js';

export const SNAPSHOT = '/data/version-2/snapshot.0';
export const LOG = '/datalog/version-2/log.1';

/** The session of all writes of a fake server. */
const SESSION = 0xfa4en;
const EMPTY_WRITE: Step = { session: SESSION, type: OP.multi, writeBody: (body) => body.int(0) };

export interface FakeData {
  /** The number of the last write. */
  readonly last: number;
  readonly znodes: readonly (readonly [write: number, name: string])[];
}

/** Returns undefined for a log that a test has written. The fake leaves such a log unchanged. */
function readOwnLog({ files }: FakeContainer): Transaction[] | undefined {
  const content = files.get(LOG)?.content ?? Buffer.alloc(0);
  const transactions = new LogReader('log.1').push(content);
  return content.length === 0 || transactions[0]?.session === SESSION ? transactions : undefined;
}

export function dataOf(container: FakeContainer): FakeData {
  const transactions = readOwnLog(container) ?? [];
  const znodes = transactions.flatMap((transaction) =>
    changesOf(transaction).map(({ path }) => [Number(transaction.zxid), path] as const),
  );
  return { last: transactions.length, znodes };
}

export function putData(container: FakeContainer, { last, znodes }: FakeData): void {
  if (!readOwnLog(container)) return;
  const names = new Map(znodes);
  const transactions = Array.from({ length: last }, (_, index) => {
    const name = names.get(index + 1);
    const step = name === undefined ? EMPTY_WRITE : stepsOf(SESSION).create(name);
    return { ...step, zxid: BigInt(index + 1), timeMs: START_MS };
  });
  const content = last === 0 ? '' : formatLog(transactions);
  container.files.put({ path: LOG, content, mode: 0o644, uid: 1000, gid: 1000 });
}
