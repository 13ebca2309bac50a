/** Finds out which transactions a log has. It reads only their lengths and zxids; the server checks the rest. */
import type { Bytes } from '../../../runtime/streams/tar.js';

/** Consecutive transactions. */
export interface Run {
  readonly first: bigint;
  last: bigint;
}

const FILE_HEADER_BYTES = 16;
/** A record has a checksum, a length, the transaction, and one closing byte. */
const LENGTH_AT = 8;
const TRANSACTION_AT = 12;
const ZXID_AT = 24;
const HEAD_BYTES = 32;

/** Reads the log to its end, or stops as soon as it has reached `until`. */
export async function readRuns(content: Bytes, until?: bigint): Promise<Run[]> {
  const runs: Run[] = [];
  let held: Buffer = Buffer.alloc(0);
  /** Where the next record starts, counted from the first byte that is held. */
  let at = FILE_HEADER_BYTES;
  for await (const chunk of content) {
    if (at === Infinity) continue;
    const bytes = Buffer.concat([held, chunk]);
    while (at + HEAD_BYTES <= bytes.length) {
      const length = bytes.readUInt32BE(at + LENGTH_AT);
      if (length > 0) extend(runs, bytes.readBigInt64BE(at + ZXID_AT));
      // The rest of a log is zeros.
      at += length > 0 ? TRANSACTION_AT + length + 1 : Infinity;
    }
    if (until !== undefined && (at === Infinity || includesZxid(runs, until))) break;
    held = bytes.subarray(Math.min(at, bytes.length));
    at = Math.max(at - bytes.length, 0);
  }
  return runs;
}

function extend(runs: Run[], zxid: bigint): void {
  const run = runs.at(-1);
  if (run && zxid === run.last + 1n) run.last = zxid;
  else runs.push({ first: zxid, last: zxid });
}

export const includesZxid = (runs: readonly Run[], zxid: bigint): boolean =>
  runs.some(({ first, last }) => first <= zxid && zxid <= last);
