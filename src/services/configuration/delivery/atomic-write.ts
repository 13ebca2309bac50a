/**
 * Replaces files in a container so that a running program never finds a partial one. The engine writes in place, and
 * has no call to rename a file, so this needs `mv` in the container.
 */
import { posix } from 'node:path';
import type { Engine, FileEntry } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { removeFilesInContainer } from './backup.js';

/** The exit codes from this one on mean that a command could not be started. */
const NOT_STARTED_EXIT_CODE = 126;

export const temporaryPathOf = (path: string): string =>
  posix.join(posix.dirname(path), `.${posix.basename(path)}.zkd-new`);

/** Writes each file under a temporary name and renames it, or else writes it in place. Rejects like `writeFiles`. */
export async function writeAtomically(engine: Engine, containerId: string, files: readonly FileEntry[]): Promise<void> {
  const usageExitCode = await runMv(engine, containerId, [], '0');
  if (usageExitCode === undefined || usageExitCode >= NOT_STARTED_EXIT_CODE)
    return engine.writeFiles(containerId, files);
  for (const file of files) {
    // `mv` would move the file into the folder. The engine reports the conflict.
    const canRename = !(await isFolder(engine, containerId, file.path));
    if (canRename && (await writeAndRename(engine, containerId, file))) continue;
    await engine.writeFiles(containerId, [file]);
  }
}

async function isFolder(engine: Engine, containerId: string, path: string): Promise<boolean> {
  if (await engine.findFile(containerId, path)) return false;
  const target = (await engine.findLinkTarget(containerId, path)) ?? path;
  return (await engine.findFolder(containerId, target)) !== undefined;
}

/** Returns false if the file could not be renamed. */
async function writeAndRename(engine: Engine, containerId: string, file: FileEntry): Promise<boolean> {
  const temporary = { ...file, path: temporaryPathOf(file.path) };
  try {
    await engine.writeFiles(containerId, [temporary]);
  } catch (error) {
    await discard(engine, containerId, temporary);
    throw error;
  }
  const args = ['-f', temporary.path, file.path];
  if ((await runMv(engine, containerId, args, '0')) === 0) return true;
  // Without its capabilities, root cannot write to a folder of the container's user.
  if ((await runMv(engine, containerId, args, undefined)) === 0) return true;
  await discard(engine, containerId, temporary);
  return false;
}

/** Removes a temporary file, or at least its content. */
async function discard(engine: Engine, containerId: string, temporary: FileEntry): Promise<void> {
  const remove = async (): Promise<void> => {
    if (await removeFilesInContainer(engine, containerId, [temporary.path])) return;
    await engine.writeFiles(containerId, [{ ...temporary, content: '' }]);
  };
  await remove().catch(ignoreError('The next delivery replaces the temporary file'));
}

/** Returns the exit code, or undefined if the container cannot run the command, for example because it is stopped. */
async function runMv(
  engine: Engine,
  containerId: string,
  args: readonly string[],
  user: string | undefined,
): Promise<number | undefined> {
  const result = await engine.exec(containerId, { command: ['mv', ...args], user }).catch(
    ignoreError('The engine can write the file in place', {
      only: (error) => !hasReason(error, 'lease-lost', 'unreachable'),
    }),
  );
  return result?.exitCode;
}
