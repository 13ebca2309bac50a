/** Finds out whether stdin may have data, without reading it. The data may belong to a `while read` loop. */
import { createReadStream, fstatSync, statSync, type ReadStream, type Stats } from 'node:fs';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import type { InputStream } from '../command-context.js';

/** Returns whether stdin is a pipe, or a file that is not empty. */
export function isRedirected(stdin: InputStream): boolean {
  const file = statInput(stdin);
  return file !== undefined && (file.isFIFO() || hasData(file));
}

/**
 * Like {@link isRedirected}, but ignores a pipe that may be inherited. Cron and many CI runners give the whole job a
 * pipe without data.
 */
export function isRedirectedForCommand(stdin: InputStream): boolean {
  const file = statInput(stdin);
  if (file === undefined) return false;
  return hasData(file) || (file.isFIFO() && differsFromParentInput(file));
}

/** Opens the regular file on stdin without moving its position, so that a loop later in the script gets its lines. */
export const openRedirectedFile = ({ fd }: InputStream): ReadStream =>
  createReadStream('', { fd, start: 0, autoClose: false });

/** For a pipe, macOS reports the number of unread bytes as its size. Linux always reports 0. */
const hasData = (file: Stats): boolean => (file.isFile() || file.isFIFO()) && file.size > 0;

function statInput({ fd }: InputStream): Stats | undefined {
  try {
    return fd === undefined ? undefined : fstatSync(fd);
  } catch (error) {
    logIgnoredError('A closed stdin has no data', error);
    return undefined;
  }
}

function differsFromParentInput(file: Stats): boolean {
  try {
    const parentFile = statSync(`/proc/${process.ppid}/fd/0`);
    return parentFile.dev !== file.dev || parentFile.ino !== file.ino;
  } catch (error) {
    logIgnoredError('Only Linux shows the stdin of the parent process, and only to its user', error);
    return false;
  }
}
