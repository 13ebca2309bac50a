/** Reads the first and the last records of a log, without what lies between them. */
import { buffer } from 'node:stream/consumers';
import { MIB } from '../../../runtime/bytes.js';
import type { Bytes } from '../../../runtime/streams/tar.js';
import type { RemoteFile } from '../../../servers/access/index.js';
import {
  findRecordStart,
  LOG_HEADER,
  LOG_START_BYTES,
  LogReader,
  peekFirstRecord,
  zxidIn,
  type TransactionHeader,
} from '../../../zookeeper/files/index.js';
import type { TransactionStamp } from '../log-point.js';
import { takeBytes, type DataSource } from './data-source.js';
import { ignoreFailedRead } from './log-files.js';

/** The sizes of the tails that are searched before the entire log. */
const TAIL_BYTES = [8 * 1024, 128 * 1024, 2 * MIB];

type Filter = (transaction: TransactionHeader) => boolean;

/** Returns the first record of a log, or undefined if the log is empty or does not start as its name says. */
export async function readFirstRecord(server: DataSource, name: string): Promise<TransactionStamp | undefined> {
  const first = peekFirstRecord(await buffer(takeBytes(server.read('datalog', name), LOG_START_BYTES)));
  return first?.zxid === zxidIn(name) ? first : undefined;
}

/** Returns the last matching record of a log. In a log that has to be transferred, the search starts near the end. */
export async function findLastRecord(
  server: DataSource,
  name: string,
  matches: Filter = () => true,
): Promise<TransactionStamp | undefined> {
  const file = server.open?.('datalog', name);
  const inTail = file && (await searchTails(file, name, matches).catch(ignoreFailedRead));
  return inTail ?? search(server.read('datalog', name), name, matches);
}

async function searchTails(file: RemoteFile, name: string, matches: Filter): Promise<TransactionStamp | undefined> {
  const end = await file.estimateEnd();
  for (const bytes of TAIL_BYTES.filter((length) => length < end)) {
    const found = await search(readTail(file, end - bytes, end), name, matches);
    if (found) return found;
  }
  return undefined;
}

/** Yields a log that starts with a record between two offsets of the file, or nothing if there is no such record. */
async function* readTail(file: RemoteFile, start: number, end: number): Bytes {
  const tail = await buffer(takeBytes(file.read(start), end - start));
  const recordStart = findRecordStart(tail);
  if (recordStart === undefined) return;
  yield LOG_HEADER;
  yield tail.subarray(recordStart);
  yield* file.read(end);
}

async function search(log: Bytes, name: string, matches: Filter): Promise<TransactionStamp | undefined> {
  const reader = new LogReader(name);
  let found: TransactionStamp | undefined;
  for await (const chunk of log) {
    found = reader.push(chunk).findLast(matches) ?? found;
    if (reader.end) break;
  }
  return found;
}
