/** Writes the code with which the user removes the old files of a server. Pure. */
import { posix } from 'node:path';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { DataFile, DataFiles } from './list-files.js';
import type { Retention } from './retention.js';

/** The script is a single argument, which Linux limits to 128 KiB. */
export const MAX_REMOVED_FILES = 2000;

/** Returns as many of the files as one script can remove. They are the first in the order of removal. */
export function limitRemoval(obsolete: DataFiles): DataFiles {
  const snapshots = obsolete.snapshots.slice(0, MAX_REMOVED_FILES);
  return { snapshots, logs: obsolete.logs.slice(0, MAX_REMOVED_FILES - snapshots.length) };
}

/** Returns code for `sh`, or undefined if there is nothing to remove. It needs no free space, and can be repeated. */
export function formatRemovalScript({ kept: [oldest], obsolete: { snapshots, logs } }: Retention): string | undefined {
  if (!oldest || snapshots.length + logs.length === 0) return undefined;
  // The files may have been replaced since the plan was made, or the user may be on another server.
  const guard = `ls ${oldest.name} >/dev/null`;
  // A server does not flush its snapshots. After a power loss, no removed snapshot may come back without its logs.
  const flush = 'sync -f .';
  const steps = [enterFolderOf(oldest), guard, flush];
  if (snapshots.length > 0) steps.push(remove(snapshots), flush);
  if (logs[0]) steps.push(enterFolderOf(logs[0]), remove(logs));
  return steps.join(' && ');
}

const enterFolderOf = ({ path }: DataFile): string => `cd ${asShellWord(posix.dirname(path))}`;

const remove = (files: readonly DataFile[]): string => `rm -f ${files.map(({ name }) => name).join(' ')}`;
