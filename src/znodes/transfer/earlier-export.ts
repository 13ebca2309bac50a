/** Decides whether an incomplete export may replace a file. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { ignoreError } from '../../runtime/ignore-error.js';

/** More than the length of an export's end line. */
const TAIL_BYTES = 1024;
const INCOMPLETE_END = /^\{"end":true,"nodes":\d+,"denied":[1-9]/m;

/** Whether a file has content that may be complete. That is any content but an export that lacks some znodes. */
export async function mayBeComplete(file: string): Promise<boolean> {
  const existing = await stat(file).catch(ignoreError('The file is usually new'));
  if (!existing?.isFile() || existing.size === 0) return false;
  const stream = createReadStream(file, { start: Math.max(existing.size - TAIL_BYTES, 0) });
  const tail = await stream.toArray().catch(ignoreError('An unreadable file is kept', { fallback: [] }));
  return !INCOMPLETE_END.test(Buffer.concat(tail as Buffer[]).toString());
}
