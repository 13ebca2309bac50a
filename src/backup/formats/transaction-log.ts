/**
 * Reads and writes the records of ZooKeeper's transaction logs. After a header of 16 bytes, each record has an Adler-32
 * checksum (8 bytes), the length of the transaction (4), the transaction, and the letter B. A transaction begins with
 * session (8), counter of the session (4), zxid (8), time (8) and type (4). The rest of a file is zeros. Pure.
 */
import { PacketReader, PacketWriter } from '../../zookeeper/jute/index.js';
import { adler32 } from './adler32.js';
import { MIB } from '../../runtime/bytes.js';

export interface TransactionHeader {
  readonly session: bigint;
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly type: number;
}

export interface Transaction extends TransactionHeader {
  readonly file: string;
  /** Where its record ends in the file. */
  readonly end: number;
  /** Of the largest transaction in the file so far. A server reads those too that its snapshot has already. */
  readonly largestBytes: number;
  /** The whole transaction, with its header. */
  readonly bytes: Buffer;
  /** Stands behind the header. It can be read once. */
  readonly body: PacketReader;
}

/**
 * What follows the last whole record: zeros, the end of the file, the beginning of a record and then nothing but zeros,
 * or anything else.
 */
export type LogEnd =
  | { readonly kind: 'reserve' | 'bare' | 'torn' }
  | { readonly kind: 'damaged'; readonly reason: string };

/** The magic number, version 2, and an id that ZooKeeper does not use. */
export const LOG_HEADER = Buffer.from('ZKLG\0\0\0\x02\0\0\0\0\0\0\0\0');
const RECORD_HEADER_BYTES = 12;
export const TRANSACTION_HEADER_BYTES = 32;
const END_OF_RECORD = 0x42;
/** Far more than any transaction or znode has. */
export const MAX_RECORD_BYTES = 256 * MIB;

const damaged = (reason: string): LogEnd => ({ kind: 'damaged', reason });
const WRONG_LENGTH = damaged('a record has a wrong length');

export const isAllZeros = (bytes: Uint8Array): boolean =>
  bytes.length === 0 || (bytes[0] === 0 && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0);

/** Returns where the record of a transaction starts in its file. */
export const startOf = ({ end, bytes }: Transaction): number => end - 1 - bytes.length - RECORD_HEADER_BYTES;

/** Takes a log piece by piece, and keeps no more than one record. */
export class LogReader {
  /** Where the last whole record ends. */
  usedBytes = 0;
  /** Set when no record can follow. Anything but zeros after that makes it `damaged`. */
  end: LogEnd | undefined;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #largestBytes = 0;
  #neededBytes = LOG_HEADER.length;

  constructor(readonly file: string) {}

  /** Returns the transactions that are whole now. */
  push(chunk: Uint8Array): Transaction[] {
    let transactions: Transaction[] = [];
    let remaining = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    while (remaining.length > 0 && !this.end) {
      // Only the record that has begun in an earlier chunk is copied.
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
    return transactions;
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
        this.end = isAllZeros(data) ? { kind: 'torn' } : damaged('it does not begin as a transaction log does');
        return transactions;
      }
      this.usedBytes = LOG_HEADER.length;
      at = LOG_HEADER.length;
    }
    for (let bytes = completeRecordLength(data, at); bytes > 0; bytes = completeRecordLength(data, at)) {
      const content = data.subarray(at + RECORD_HEADER_BYTES, at + bytes - 1);
      const body = new PacketReader(content);
      const session = BigInt.asUintN(64, body.long());
      body.int();
      at += bytes;
      this.usedBytes += bytes;
      this.#largestBytes = Math.max(this.#largestBytes, body.length);
      transactions.push({
        session,
        zxid: body.long(),
        timeMs: body.number(),
        type: body.int(),
        file: this.file,
        end: this.usedBytes,
        largestBytes: this.#largestBytes,
        bytes: content,
        body,
      });
    }
    this.#bufferPartialRecord(data.subarray(at));
    return transactions;
  }

  /** Waits for the rest of a record, or finds out why it is not whole. */
  #bufferPartialRecord(rest: Buffer): void {
    this.#buffered = [rest];
    this.#bufferedBytes = rest.length;
    this.#neededBytes = RECORD_HEADER_BYTES;
    if (rest.length < RECORD_HEADER_BYTES) return;
    const bytes = RECORD_HEADER_BYTES + rest.readUInt32BE(8) + 1;
    if (bytes > MAX_RECORD_BYTES || endsEarlier(rest.subarray(0, bytes - 1))) this.end = WRONG_LENGTH;
    // In steps, so that a wrong length is found before it fills the memory.
    else if (rest.length < bytes) this.#neededBytes = Math.min(bytes, 2 * rest.length);
    else if (rest[bytes - 1] === END_OF_RECORD) this.end = damaged('a record has a wrong checksum');
    else {
      this.end = classifyUnfinishedRecord(rest.subarray(0, bytes - 1));
      this.#expectZeros(rest.subarray(bytes - 1));
    }
  }

  #expectZeros(bytes: Uint8Array): void {
    if (this.end?.kind !== 'damaged' && !isAllZeros(bytes))
      this.end = damaged('its records break off, and more data follows');
  }
}

/** The length of the record at this place; 0 if it is not whole. */
function completeRecordLength(data: Buffer, at: number): number {
  const start = at + RECORD_HEADER_BYTES;
  if (start > data.length) return 0;
  const end = start + data.readUInt32BE(at + 8);
  if (end < start + TRANSACTION_HEADER_BYTES || end >= data.length || data[end] !== END_OF_RECORD) return 0;
  const hasValidChecksum = data.readUInt32BE(at) === 0 && data.readUInt32BE(at + 4) === adler32(data, start, end);
  return hasValidChecksum ? end + 1 - at : 0;
}

function* possibleEnds(record: Buffer): Generator<number> {
  let at = record.indexOf(END_OF_RECORD, RECORD_HEADER_BYTES + TRANSACTION_HEADER_BYTES);
  while (at !== -1) {
    yield at;
    at = record.indexOf(END_OF_RECORD, at + 1);
  }
}

/** Whether the checksum fits a shorter record than the length says. */
function endsEarlier(record: Buffer): boolean {
  let sum = 1;
  let start = RECORD_HEADER_BYTES;
  for (const end of possibleEnds(record)) {
    sum = adler32(record, start, end, sum);
    start = end;
    // The next record begins with four zeros.
    if (sum === record.readUInt32BE(4) && isAllZeros(record.subarray(end + 1, end + 5))) return true;
  }
  return false;
}

/** A length that is too large looks like a write that was cut short, and would hide all later records. */
function classifyUnfinishedRecord(record: Buffer): LogEnd {
  if (isAllZeros(record)) return { kind: 'reserve' };
  if (!isAllZeros(record.subarray(0, 4))) return damaged('no record begins there');
  for (const end of possibleEnds(record)) if (completeRecordLength(record, end + 1) > 0) return WRONG_LENGTH;
  return endsEarlier(record) ? WRONG_LENGTH : { kind: 'torn' };
}

export interface NewTransaction extends TransactionHeader {
  readonly writeBody?: (writer: PacketWriter) => unknown;
}

/** A log without reserved zeros. */
export function formatLog(transactions: readonly NewTransaction[]): Buffer {
  const records = transactions.flatMap(({ session, zxid, timeMs, type, writeBody }) => {
    const writer = new PacketWriter().long(BigInt.asIntN(64, session)).int(0).long(zxid).long(BigInt(timeMs)).int(type);
    writeBody?.(writer);
    const checksum = Buffer.alloc(8);
    const packet = writer.packet();
    checksum.writeUInt32BE(adler32(packet, 4), 4);
    return [checksum, packet, Buffer.of(END_OF_RECORD)];
  });
  return Buffer.concat([LOG_HEADER, ...records]);
}
