/** Recognizes the file that an earlier run has written for `--result` or `--junit`. */
import { readFile, stat } from 'node:fs/promises';
import { MIB } from '../runtime/bytes.js';
import { ignoreError } from '../runtime/ignore-error.js';

const MAX_REPORT_BYTES = 16 * MIB;

/**
 * Whether this is a regular file with a report of zkd. After a usage error, no other file may be overwritten, because
 * the path may be the user's command, or the value of one of its flags.
 */
export async function isOldReport(path: string, isReport: (text: string) => boolean): Promise<boolean> {
  const check = async (): Promise<boolean> => {
    const stats = await stat(path);
    return stats.isFile() && stats.size <= MAX_REPORT_BYTES && isReport(await readFile(path, 'utf8'));
  };
  return check().catch(ignoreError('A file that cannot be read shows no earlier run', { fallback: false }));
}
