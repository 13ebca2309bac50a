/** Finds the intact records behind the damage in a transaction log. Pure. */
import { isAllZeros } from '../../runtime/streams/zeros.js';
import { adler32, indexChecksums } from './adler32.js';
import {
  CHECKSUM_OFFSET,
  END_OF_RECORD,
  LENGTH_OFFSET,
  MAX_RECORD_BYTES,
  RECORD_HEADER_BYTES,
  TRANSACTION_HEADER_BYTES,
  TYPE_OFFSET,
  ZXID_OFFSET,
} from './log-record.js';

interface FoundRecord {
  /** The transaction, with its header. */
  readonly content: Buffer;
  /** The offset in the file at which the record ends. */
  readonly end: number;
}

const HEADERS_BYTES = RECORD_HEADER_BYTES + TRANSACTION_HEADER_BYTES;
/** The type of every transaction is a small positive or negative number. */
const MAX_TYPE = 255;

/** Tries every offset of its input, in linear time. It buffers at most twice the size that a header announces. */
export class RecordSearch {
  /** The input that follows the last record of the latest result. */
  rest: Buffer = Buffer.alloc(0);
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #neededBytes = HEADERS_BYTES;
  #offset: number;
  #lastZxid: bigint;

  /** The input starts at `offset` in the file. Only records with ascending zxids above `lastZxid` count. */
  constructor(offset: number, lastZxid: bigint) {
    this.#offset = offset;
    this.#lastZxid = lastZxid;
  }

  push(chunk: Uint8Array): FoundRecord[] {
    this.#buffered.push(chunk);
    this.#bufferedBytes += chunk.length;
    return this.#bufferedBytes < this.#neededBytes ? [] : this.#search({ isComplete: false });
  }

  /** Returns the remaining records at the end of the input. */
  flush(): FoundRecord[] {
    return this.#search({ isComplete: true });
  }

  #search({ isComplete }: { readonly isComplete: boolean }): FoundRecord[] {
    const data = Buffer.concat(this.#buffered);
    const hasValidChecksum = createChecksumTest(data);
    const records: FoundRecord[] = [];
    let at = isAllZeros(data) ? Math.max(0, data.length - HEADERS_BYTES) : 0;
    while (at + HEADERS_BYTES <= data.length) {
      const end = this.#findEndMark(data, at);
      if (end >= data.length && !isComplete) break;
      const start = at + RECORD_HEADER_BYTES;
      if (end > 0 && data[end] === END_OF_RECORD && hasValidChecksum(at, end)) {
        this.#lastZxid = data.readBigInt64BE(at + ZXID_OFFSET);
        at = end + 1;
        records.push({ content: data.subarray(start, end), end: this.#offset + at });
      } else at = skipToZeros(data, at + 1);
    }
    this.rest = data.subarray((records.at(-1)?.end ?? Infinity) - this.#offset);
    this.#offset += at;
    this.#buffered = [data.subarray(at)];
    this.#bufferedBytes = data.length - at;
    this.#neededBytes = Math.max(HEADERS_BYTES, 2 * this.#bufferedBytes);
    return records;
  }

  /** Returns where the end mark of a record at this offset would be, or 0 if no record can start there. */
  #findEndMark(data: Buffer, at: number): number {
    if (data.readUInt32BE(at) !== 0) return 0;
    const length = data.readUInt32BE(at + LENGTH_OFFSET);
    if (length < TRANSACTION_HEADER_BYTES || length > MAX_RECORD_BYTES) return 0;
    if (Math.abs(data.readInt32BE(at + TYPE_OFFSET)) > MAX_TYPE) return 0;
    return data.readBigInt64BE(at + ZXID_OFFSET) > this.#lastZxid ? at + RECORD_HEADER_BYTES + length : 0;
  }
}

/** An index is slower for intact records. It is needed only after a wrong checksum, when records can overlap. */
function createChecksumTest(data: Buffer): (at: number, end: number) => boolean {
  let lookUpChecksum: ReturnType<typeof indexChecksums> | undefined;
  return (at, end) => {
    const start = at + RECORD_HEADER_BYTES;
    const checksum = lookUpChecksum?.(start, end) ?? adler32(data, start, end);
    const isValid = checksum === data.readUInt32BE(at + CHECKSUM_OFFSET);
    if (!isValid) lookUpChecksum ??= indexChecksums(data);
    return isValid;
  };
}

/** Skips offsets that cannot start a record, because its first four bytes are zeros. */
function skipToZeros(data: Buffer, from: number): number {
  let at = from;
  while (at + 3 < data.length && data[at + 3] !== 0) at += 4;
  return at;
}
