/** Finds out whether two output streams lead to the same place. */
import { fstatSync } from 'node:fs';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import type { OutputStream } from '../command-context.js';

/** Returns whether both streams write to one file, pipe or terminal, as they do after `2>&1`. */
export function isSameFile(first: OutputStream, second: OutputStream): boolean {
  if (first.fd === undefined || second.fd === undefined) return false;
  try {
    const firstFile = fstatSync(first.fd, { bigint: true });
    const secondFile = fstatSync(second.fd, { bigint: true });
    return firstFile.dev === secondFile.dev && firstFile.ino === secondFile.ino;
  } catch (error) {
    logIgnoredError('A closed stream leads nowhere', error);
    return false;
  }
}
