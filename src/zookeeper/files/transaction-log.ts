/**
 * Reads and writes ZooKeeper's transaction logs. A log has a header of 16 bytes, and then its records. The rest of the
 * file is zeros. Pure.
 */
import { generateZeros, isAllZeros } from '../../runtime/streams/zeros.js';
import { OP, PacketReader, PacketWriter } from '../jute/index.js';
import { adler32 } from './adler32.js';
import {
  CHECKSUM_OFFSET,
  END_OF_RECORD,
  LENGTH_OFFSET,
  MAX_RECORD_BYTES,
  RECORD_HEADER_BYTES,
  TRANSACTION_HEADER_BYTES,
  ZXID_OFFSET,
} from './log-record.js';
import { RecordSearch } from './record-search.js';

export { MAX_RECORD_BYTES, TRANSACTION_HEADER_BYTES };

export interface TransactionHeader {
  readonly session: bigint;
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly type: number;
}

export interface Transaction extends TransactionHeader {
  readonly file: string;
  /** The offset in the file at which the record ends. */
  readonly end: number;
  /**
   * The size of the largest transaction in the file so far. Earlier transactions count because a starting server reads
   * them even if its snapshot already contains them.
   */
  readonly largestBytes: number;
  /** Whether the file so far has a transaction for which {@link isBareClose} is true. */
  readonly hasBareClose: boolean;
  /** Whether the file is damaged before this record. Such a transaction must not be replayed. */
  readonly followsDamage: boolean;
  /** The whole transaction, with its header. */
  readonly bytes: Buffer;
  /** A reader that is positioned after the header. It can be read only once. */
  readonly body: PacketReader;
}

/**
 * What follows the last complete record of a log:
 * - `reserve`: the preallocated zeros
 * - `bare`: the end of the file
 * - `torn`: the start of a record, and then nothing but zeros
 * - `damaged`: anything else
 */
export type LogEnd =
  | { readonly kind: 'reserve' | 'bare' | 'torn' }
  | { readonly kind: 'damaged'; readonly reason: string };

/** The magic number, version 2, and an id that ZooKeeper does not use. */
export const LOG_HEADER = Buffer.from('ZKLG\0\0\0\x02\0\0\0\0\0\0\0\0');
/** The number of bytes that {@link peekRecord} needs. */
export const PEEK_BYTES = ZXID_OFFSET + 8;
/** The digest of the tree after a transaction: the version number 2, followed by 8 bytes. */
export const DIGEST_BYTES = 12;
export const DIGEST_VERSION = 2;

const damaged = (reason: string): LogEnd => ({ kind: 'damaged', reason });
const WRONG_LENGTH = damaged('a record has an invalid length');

/**
 * Returns whether a transaction ends a session, and has a digest in place of the list of its ephemeral znodes. Servers
 * write and read that form only with `closeSessionTxn.enabled=false`.
 */
export const isBareClose = (bytes: Buffer): boolean =>
  bytes.length === TRANSACTION_HEADER_BYTES + DIGEST_BYTES &&
  bytes.readInt32BE(TRANSACTION_HEADER_BYTES - 4) === OP.close &&
  bytes.readInt32BE(TRANSACTION_HEADER_BYTES) === DIGEST_VERSION;

/** Returns where the record of a transaction starts in its file. */
export const startOf = ({ end, bytes }: Transaction): number => end - 1 - bytes.length - RECORD_HEADER_BYTES;

/**
 * Returns the size and the zxid of the record at this offset, without verifying it. Returns undefined at the zeros that
 * follow the last record.
 */
export function peekRecord(data: Buffer, at: number): { readonly bytes: number; readonly zxid: bigint } | undefined {
  const length = data.readUInt32BE(at + LENGTH_OFFSET);
  if (length === 0) return undefined;
  return { bytes: RECORD_HEADER_BYTES + length + 1, zxid: data.readBigInt64BE(at + ZXID_OFFSET) };
}

/** The number of bytes that {@link peekFirstRecord} needs. */
export const LOG_START_BYTES = LOG_HEADER.length + PEEK_BYTES + 8;

/** Returns the zxid and the time of a log's first record, without verifying it. */
export function peekFirstRecord(start: Buffer): Pick<TransactionHeader, 'zxid' | 'timeMs'> | undefined {
  const record = start.length < LOG_START_BYTES ? undefined : peekRecord(start, LOG_HEADER.length);
  return record && { zxid: record.zxid, timeMs: Number(start.readBigInt64BE(LOG_HEADER.length + PEEK_BYTES)) };
}

/** Returns the offset of an intact record near the start of any part of a log. */
export function findRecordStart(part: Buffer): number | undefined {
  for (const end of possibleEnds(part)) if (completeRecordLength(part, end + 1) > 0) return end + 1;
  return undefined;
}

/**
 * Parses a log chunk by chunk, and buffers no more than one record. With `skipsDamage`, it also returns the intact
 * records behind damage, but `usedBytes`, `end` and `finish()` still describe the first damage.
 */
export class LogReader {
  /** The offset at which the last complete record ends. */
  usedBytes = 0;
  /** Set when no more records can follow. It changes to `damaged` if the rest of the file has anything but zeros. */
  end: LogEnd | undefined;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #largestBytes = 0;
  #hasBareClose = false;
  #neededBytes = LOG_HEADER.length;
  #lastZxid = 0n;
  /** The number of zeros that follow the buffered bytes. */
  #zeroBytes = 0;
  #search: RecordSearch | undefined;
  /** Reads what follows the last record that the search has found. */
  #tail: LogReader | undefined;
  readonly #skipsDamage: boolean;

  constructor(
    readonly file: string,
    { skipsDamage = false }: { readonly skipsDamage?: boolean } = {},
  ) {
    this.#skipsDamage = skipsDamage;
  }

  /** Whether no intact record follows the last damage, so that the file may have had later transactions. */
  get endsInDamage(): boolean {
    return (this.#tail ?? this).finish().kind === 'damaged';
  }

  /** Adds a chunk, and returns the transactions that it completes. */
  push(chunk: Uint8Array): Transaction[] {
    let transactions: Transaction[] = [];
    let remaining = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    while (remaining.length > 0 && !this.end) {
      // Only a record that started in an earlier chunk is copied.
      const part =
        this.#bufferedBytes === 0 ? remaining : remaining.subarray(0, this.#neededBytes - this.#bufferedBytes);
      remaining = remaining.subarray(part.length);
      this.#buffered.push(part);
      this.#bufferedBytes += part.length;
      if (this.#bufferedBytes < this.#neededBytes) continue;
      const data = this.#bufferedBytes === part.length ? part : Buffer.concat(this.#buffered);
      transactions = transactions.concat(this.#readRecords(data));
    }
    this.#expectZeros(remaining);
    if (this.#skipsDamage && this.end?.kind === 'damaged')
      return transactions.concat(this.#readBehindDamage(remaining));
    this.#zeroBytes += remaining.length;
    return transactions;
  }

  /** Returns the transactions behind damage that only the end of the file reveals. Call it once, before `finish()`. */
  flush(): Transaction[] {
    if (!this.#skipsDamage || this.finish().kind !== 'damaged') return [];
    return this.#readBehindDamage(undefined);
  }

  finish(): LogEnd {
    if (this.end) return this.end;
    if (this.usedBytes === 0) return { kind: 'torn' };
    return this.#bufferedBytes === 0 ? { kind: 'bare' } : classifyUnfinishedRecord(Buffer.concat(this.#buffered));
  }

  #readRecords(data: Buffer): Transaction[] {
    const transactions: Transaction[] = [];
    let at = 0;
    if (this.usedBytes === 0) {
      if (LOG_HEADER.compare(data, 0, 8, 0, 8) !== 0) {
        this.end = isAllZeros(data) ? { kind: 'torn' } : damaged('it does not start with a transaction log header');
        return transactions;
      }
      this.usedBytes = LOG_HEADER.length;
      at = LOG_HEADER.length;
    }
    for (let bytes = completeRecordLength(data, at); bytes > 0; bytes = completeRecordLength(data, at)) {
      this.usedBytes += bytes;
      transactions.push(this.#parse(data.subarray(at + RECORD_HEADER_BYTES, at + bytes - 1), this.usedBytes));
      at += bytes;
    }
    this.#lastZxid = transactions.at(-1)?.zxid ?? this.#lastZxid;
    this.#bufferPartialRecord(data.subarray(at));
    return transactions;
  }

  #parse(content: Buffer, end: number): Transaction {
    const body = new PacketReader(content);
    const session = body.sessionId();
    body.int();
    this.#largestBytes = Math.max(this.#largestBytes, body.length);
    this.#hasBareClose ||= isBareClose(content);
    return {
      session,
      zxid: body.long(),
      timeMs: body.number(),
      type: body.int(),
      file: this.file,
      end,
      largestBytes: this.#largestBytes,
      hasBareClose: this.#hasBareClose,
      followsDamage: end > this.usedBytes,
      bytes: content,
      body,
    };
  }

  /** Continues the search with a chunk, or ends it. The search starts with the bytes after the last complete record. */
  #readBehindDamage(chunk: Uint8Array | undefined): Transaction[] {
    const earlierChunks = this.#search ? [] : [...this.#buffered, ...generateZeros(this.#zeroBytes)];
    this.#search ??= new RecordSearch(this.usedBytes, this.#lastZxid);
    const search = this.#search;
    return [...earlierChunks, chunk].flatMap((part) => {
      if (part) this.#tail?.push(part);
      const records = part ? search.push(part) : search.flush();
      if (records.length > 0) {
        this.#tail = new LogReader(this.file);
        this.#tail.push(LOG_HEADER);
        this.#tail.push(search.rest);
      }
      return records.map(({ content, end }) => this.#parse(content, end));
    });
  }

  /** Buffers the start of a record until the rest arrives, or sets `end` if the record can never be completed. */
  #bufferPartialRecord(rest: Buffer): void {
    this.#buffered = [rest];
    this.#bufferedBytes = rest.length;
    this.#neededBytes = RECORD_HEADER_BYTES;
    if (rest.length < RECORD_HEADER_BYTES) return;
    const bytes = RECORD_HEADER_BYTES + rest.readUInt32BE(LENGTH_OFFSET) + 1;
    if (bytes > MAX_RECORD_BYTES || endsEarlier(rest.subarray(0, bytes - 1))) this.end = WRONG_LENGTH;
    // The buffer grows in steps, so that a wrong length is detected before it fills the memory.
    else if (rest.length < bytes) this.#neededBytes = Math.min(bytes, 2 * rest.length);
    else if (rest[bytes - 1] === END_OF_RECORD) this.end = damaged('a record has an invalid checksum');
    else {
      this.end = classifyUnfinishedRecord(rest.subarray(0, bytes - 1));
      this.#expectZeros(rest.subarray(bytes - 1));
    }
  }

  #expectZeros(bytes: Uint8Array): void {
    if (this.end?.kind !== 'damaged' && !isAllZeros(bytes))
      this.end = damaged('unexpected data follows its last record');
  }
}

/** Returns the length of the record at this offset, or 0 if it is incomplete or invalid. */
function completeRecordLength(data: Buffer, at: number): number {
  const start = at + RECORD_HEADER_BYTES;
  if (start > data.length) return 0;
  const end = start + data.readUInt32BE(at + LENGTH_OFFSET);
  if (end < start + TRANSACTION_HEADER_BYTES || end >= data.length || data[end] !== END_OF_RECORD) return 0;
  const hasValidChecksum =
    data.readUInt32BE(at) === 0 && data.readUInt32BE(at + CHECKSUM_OFFSET) === adler32(data, start, end);
  return hasValidChecksum ? end + 1 - at : 0;
}

function* possibleEnds(record: Buffer): Generator<number> {
  let at = record.indexOf(END_OF_RECORD, RECORD_HEADER_BYTES + TRANSACTION_HEADER_BYTES);
  while (at !== -1) {
    yield at;
    at = record.indexOf(END_OF_RECORD, at + 1);
  }
}

/** Returns whether the checksum matches a record that is shorter than its length field says. */
function endsEarlier(record: Buffer): boolean {
  let sum = 1;
  let start = RECORD_HEADER_BYTES;
  for (const end of possibleEnds(record)) {
    sum = adler32(record, start, end, sum);
    start = end;
    // The next record starts with four zeros.
    if (sum === record.readUInt32BE(CHECKSUM_OFFSET) && isAllZeros(record.subarray(end + 1, end + 5))) return true;
  }
  return false;
}

/**
 * Distinguishes a torn write from damage. A length field that is too large looks like an interrupted write, and would
 * hide all later records.
 */
function classifyUnfinishedRecord(record: Buffer): LogEnd {
  if (isAllZeros(record)) return { kind: 'reserve' };
  if (!isAllZeros(record.subarray(0, 4))) return damaged('the data there is not a record');
  if (findRecordStart(record) !== undefined) return WRONG_LENGTH;
  return endsEarlier(record) ? WRONG_LENGTH : { kind: 'torn' };
}

export interface NewTransaction extends TransactionHeader {
  readonly writeBody?: (writer: PacketWriter) => unknown;
}

/** Returns the record of a transaction. */
export function formatRecord(transaction: Buffer): Buffer {
  const header = Buffer.alloc(RECORD_HEADER_BYTES);
  header.writeUInt32BE(adler32(transaction, 0), CHECKSUM_OFFSET);
  header.writeUInt32BE(transaction.length, LENGTH_OFFSET);
  return Buffer.concat([header, transaction, Buffer.of(END_OF_RECORD)]);
}

/** Returns a log with these transactions, without preallocated zeros. */
export function formatLog(transactions: readonly NewTransaction[]): Buffer {
  const records = transactions.map(({ session, zxid, timeMs, type, writeBody }) => {
    const writer = new PacketWriter().sessionId(session).int(0).long(zxid).long(BigInt(timeMs)).int(type);
    writeBody?.(writer);
    return formatRecord(writer.packet().subarray(4));
  });
  return Buffer.concat([LOG_HEADER, ...records]);
}
