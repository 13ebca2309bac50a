/** Reads all snapshots and transaction logs of a server, and lists what each of them contains. */
import { compare } from '../../runtime/compare.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { OP } from '../jute/index.js';
import { changesOf } from './changes.js';
import { catchDamage, DamageError } from './compressed.js';
import { CONFIG_NODE, isDataFile, zxidIn } from './data-files.js';
import { readSnapshot } from './snapshot.js';
import { LogReader, type LogEnd, type Transaction } from './transaction-log.js';

export interface SnapshotEntry {
  readonly name: string;
  /** The last transaction before the snapshot was started. */
  readonly zxid: bigint;
  /** The last transaction of which the snapshot may contain a part. */
  readonly maxZxid: bigint;
  /** The last change to a znode in the snapshot, or 0 if there is none. */
  readonly lastChange: bigint;
  readonly isIntact: boolean;
}

/** Consecutive transactions in one log. */
export interface LoggedRange {
  readonly first: bigint;
  readonly last: bigint;
  /** The last transaction that has changed a znode, or 0 if there is none. */
  readonly lastChange: bigint;
  /** The time of the first transaction, if zkd has read the log itself. */
  readonly firstTimeMs?: number;
  /** The time of the last transaction. */
  readonly timeMs: number;
  /** The offset in the file at which the last transaction ends. */
  readonly end: number;
}

export interface TransactionLogEntry {
  readonly name: string;
  /** The intact transactions. */
  readonly ranges: readonly LoggedRange[];
  readonly end: LogEnd['kind'];
}

export type Stamp = Pick<Transaction, 'zxid' | 'timeMs'>;

/** The files of one server. Both lists start with the oldest file. */
export interface Inventory {
  readonly snapshots: readonly SnapshotEntry[];
  readonly logs: readonly TransactionLogEntry[];
  /** The first transaction of the oldest log, if only the recent files are listed. */
  readonly origin?: Stamp;
}

export const NO_FILES: Inventory = { snapshots: [], logs: [] };

/** Reads the files, and verifies their checksums. Ignores files that are neither a snapshot nor a log. */
export async function readInventory(
  files: AsyncIterable<{ readonly name: string; readonly content: Bytes }>,
): Promise<Inventory> {
  const snapshots: SnapshotEntry[] = [];
  const logs: TransactionLogEntry[] = [];
  for await (const { name, content } of files) {
    if (isDataFile('data', name)) snapshots.push(await readSnapshotEntry(name, content));
    if (isDataFile('datalog', name)) logs.push(await readLogEntry(name, content));
  }
  const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
    compare(zxidIn(a.name), zxidIn(b.name));
  return { snapshots: snapshots.sort(byName), logs: logs.sort(byName) };
}

async function readSnapshotEntry(name: string, content: Bytes): Promise<SnapshotEntry> {
  const zxid = zxidIn(name);
  const snapshot = await readSnapshot(content).catch(catchDamage);
  if (snapshot instanceof DamageError) return { name, zxid, maxZxid: zxid, lastChange: 0n, isIntact: false };
  return { name, zxid, maxZxid: snapshot.maxZxid, lastChange: snapshot.lastChange, isIntact: true };
}

async function readLogEntry(name: string, content: Bytes): Promise<TransactionLogEntry> {
  const reader = new LogReader(name);
  const ranges: LoggedRange[] = [];
  for await (const chunk of content) for (const transaction of reader.push(chunk)) addTransaction(ranges, transaction);
  return { name, ranges, end: reader.finish().kind };
}

function addTransaction(ranges: LoggedRange[], transaction: Transaction): void {
  const { zxid, timeMs, end } = transaction;
  const continued = ranges.at(-1)?.last === zxid - 1n ? ranges.pop() : undefined;
  const lastChange = changesZnodes(transaction) ? zxid : (continued?.lastChange ?? 0n);
  const firstTimeMs = continued?.firstTimeMs ?? timeMs;
  ranges.push({ first: continued?.first ?? zxid, last: zxid, lastChange, firstTimeMs, timeMs, end });
}

/** Returns false for transactions that leave the users' data as it is, such as health checks. Sessions end anyway. */
function changesZnodes(transaction: Transaction): boolean {
  if (transaction.type === OP.close) return false;
  try {
    return changesOf(transaction).some(({ path }) => path !== CONFIG_NODE);
  } catch (error) {
    logIgnoredError('A transaction that cannot be decoded counts as a change', error);
    return true;
  }
}

export const rangesOf = ({ logs }: Inventory): LoggedRange[] => logs.flatMap(({ ranges }) => ranges);

/** Returns the zxids that the files show the server to have reached. */
export const zxidsOf = (inventory: Inventory): bigint[] => [
  ...inventory.snapshots.map(({ zxid }) => zxid),
  ...rangesOf(inventory).map(({ last }) => last),
];

/** Returns the highest of the zxids, or 0 if there is none. */
export const maxZxid = (zxids: readonly bigint[]): bigint => zxids.reduce((max, zxid) => (zxid > max ? zxid : max), 0n);
