/**
 * Determines which transactions a transaction log contains. Reads only their lengths and zxids, because the server
 * checks the rest when it loads the log.
 */
import type { Bytes } from '../../runtime/streams/tar.js';
import { LOG_HEADER, PEEK_BYTES, peekRecord } from './transaction-log.js';

/** A range of consecutive transactions. */
export interface ZxidRange {
  readonly first: bigint;
  last: bigint;
}

/** Reads the log to its end, or stops as soon as it has reached `until`. */
export async function readZxidRanges(content: Bytes, until?: bigint): Promise<ZxidRange[]> {
  const ranges: ZxidRange[] = [];
  let buffered: Buffer = Buffer.alloc(0);
  /** The offset of the next record, relative to the first buffered byte. */
  let offset = LOG_HEADER.length;
  for await (const chunk of content) {
    if (offset === Infinity) continue;
    const bytes = Buffer.concat([buffered, chunk]);
    while (offset + PEEK_BYTES <= bytes.length) {
      const record = peekRecord(bytes, offset);
      if (record) addZxid(ranges, record.zxid);
      offset += record?.bytes ?? Infinity;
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
