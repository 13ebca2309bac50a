/** Writes a log file whose size is bounded. */
import { appendFileSync, renameSync, statSync } from 'node:fs';
import { Writable } from 'node:stream';
import { logIgnoredError } from './ignore-error.js';

/**
 * Returns a stream that appends to a file, and renames it to `FILE.1` before it would exceed `maxBytes`. Writes are
 * synchronous, so none is lost at an exit. They never fail, because a full disk must not end the program.
 */
export function openBoundedLog(file: string, maxBytes: number): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done): void {
      try {
        const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
        if (size > 0 && size + chunk.length > maxBytes) renameSync(file, `${file}.1`);
        appendFileSync(file, chunk, { mode: 0o600 });
      } catch (error) {
        logIgnoredError('The program continues without its log', error);
      }
      done();
    },
  });
}
