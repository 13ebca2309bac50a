/** Writes delivered files into a container, and explains why that has failed. */
import { posix } from 'node:path';
import type { Engine, FileEntry } from '../../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import { isGone } from '../../serving/index.js';
import { writeAtomically } from './atomic-write.js';
import { createMissingFolders } from './missing-folders.js';
import { undoFailedWrite, type FileReplacement } from './rollback.js';

/** Writes the files after their folders and the backups among them. Restores the old files if that fails. */
export async function writeOrRestore(
  engine: Engine,
  files: readonly FileEntry[],
  replacement: FileReplacement,
): Promise<void> {
  const { containerId, found } = replacement;
  const delivered = files.filter((file) => found.some(({ path }) => path === file.path));
  const backups = files.filter((file) => !delivered.includes(file));
  try {
    for (const { path, current } of found)
      if (!current) await createMissingFolders(engine, containerId, posix.dirname(path));
    if (backups.length > 0) await engine.writeFiles(containerId, backups);
    await writeAtomically(engine, containerId, delivered);
  } catch (error) {
    if (isGone(error) || hasReason(error, 'unreachable', 'lease-lost')) throw error;
    const message = messageOf(error);
    const reason = WRITE_FAILURES.find(([text]) => text.test(message))?.[1] ?? message;
    // In place, the engine removes the old file before it writes the new one, so a full disk can leave neither.
    const problem = await undoFailedWrite(engine, replacement);
    if (!problem) throw new ZkdError('failure', reason, { cause: error });
    throw new ZkdError('failure', `${reason}; ${problem.summary}`, { cause: error, details: problem.details });
  }
}

/** Patterns for Docker's write errors, each with zkd's explanation. */
const WRITE_FAILURES: readonly (readonly [RegExp, string])[] = [
  [/read-only/i, 'the file system at that path is read-only: mount a writable volume'],
  [/device or resource busy/i, 'the file is a mount point and cannot be replaced: mount its folder instead'],
  [/cannot overwrite directory/i, 'a folder with that name exists'],
];
