/**
 * Determines which transactions a transaction log contains. Reads only their lengths and zxids, because the server
 * checks the rest when it loads the log.
 */
import type { Bytes } from '../../runtime/streams/tar.js';

/** A range of consecutive transactions. */
export interface ZxidRange {
  readonly first: bigint;
  last: bigint;
}

const FILE_HEADER_BYTES = 16;
/** A record has a checksum, a length, the transaction, and one closing byte. */
const LENGTH_OFFSET = 8;
const TRANSACTION_OFFSET = 12;
const ZXID_OFFSET = 24;
const RECORD_HEAD_BYTES = 32;

/** Reads the log to its end, or stops as soon as it has reached `until`. */
export async function readZxidRanges(content: Bytes, until?: bigint): Promise<ZxidRange[]> {
  const ranges: ZxidRange[] = [];
  let buffered: Buffer = Buffer.alloc(0);
  /** The offset of the next record, relative to the first buffered byte. */
  let offset = FILE_HEADER_BYTES;
  for await (const chunk of content) {
    if (offset === Infinity) continue;
    const bytes = Buffer.concat([buffered, chunk]);
    while (offset + RECORD_HEAD_BYTES <= bytes.length) {
      const length = bytes.readUInt32BE(offset + LENGTH_OFFSET);
      if (length > 0) addZxid(ranges, bytes.readBigInt64BE(offset + ZXID_OFFSET));
      // A length of 0 marks the end, because the rest of a log is padded with zeros.
      offset += length > 0 ? TRANSACTION_OFFSET + length + 1 : Infinity;
    }
    if (until !== undefined && (offset === Infinity || includesZxid(ranges, until))) break;
    buffered = bytes.subarray(Math.min(offset, bytes.length));
    offset = Math.max(offset - bytes.length, 0);
  }
  return ranges;
}

function addZxid(ranges: ZxidRange[], zxid: bigint): void {
  const range = ranges.at(-1);
  if (range && zxid === range.last + 1n) range.last = zxid;
  else ranges.push({ first: zxid, last: zxid });
}

export const includesZxid = (ranges: readonly ZxidRange[], zxid: bigint): boolean =>
  ranges.some(({ first, last }) => first <= zxid && zxid <= last);
