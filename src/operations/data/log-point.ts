/** Parses and compares points in the history of an ensemble. Pure. */
import { parsePointInTime } from '../../runtime/text/quantities.js';
import { formatHex } from '../../zookeeper/index.js';
import type { TransactionHeader } from '../../zookeeper/files/index.js';
import { invalidValue } from '../../errors.js';

/** A zxid or a time. `text` is the user's original input. */
export type LogPoint = { readonly text: string } & ({ readonly zxid: bigint } | { readonly timeMs: number });

export type TransactionStamp = Pick<TransactionHeader, 'zxid' | 'timeMs'>;

/** Parses a zxid (in hex, or in decimal like a fencing token), a time, or a duration before now. */
export function parseLogPoint(input: string, now = Date.now()): LogPoint {
  const text = input.trim();
  if (/^(0x[0-9a-f]{1,16}|\d{1,19})$/i.test(text)) return { text, zxid: BigInt(text) };
  try {
    return { text, timeMs: Date.parse(parsePointInTime(text, 'Time', now)) };
  } catch (cause) {
    const forms = 'a zxid such as 0x100000007, a time such as 2026-11-22T15:48:30Z, or a duration such as 10m';
    throw invalidValue('Point in time', input, forms, { cause });
  }
}

/** Returns a negative number if the change is before the point, 0 if it is at the point, and else a positive one. */
export const compareToPoint = (change: TransactionStamp, point: LogPoint): number =>
  'zxid' in point ? Number(change.zxid - point.zxid) : change.timeMs - point.timeMs;

export const formatPoint = (point: LogPoint): string =>
  'zxid' in point ? formatHex(point.zxid) : new Date(point.timeMs).toISOString();

export function formatStamp({ zxid, timeMs }: { readonly zxid: bigint; readonly timeMs: number | undefined }): string {
  if (timeMs === undefined) return formatHex(zxid);
  return `${formatHex(zxid)} (${new Date(timeMs).toISOString()})`;
}
