/** Recognises and creates folders. */
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ignoreError } from './ignore-error.js';

/** Whether a path leads to a folder. It is false for a path that cannot be examined. */
export async function isFolder(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignoreError('The path is not known to be a folder'));
  return stats?.isDirectory() === true;
}

/**
 * Creates a folder and its missing parents, and returns the topmost one it created. Node's `recursive` option loops
 * forever if an existing parent rejects new folders with ENOENT, as /proc does.
 */
export async function createFolders(path: string): Promise<string | undefined> {
  try {
    await mkdir(path, { mode: 0o700 });
    return path;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' && (await isFolder(path))) return undefined;
    const parent = dirname(path);
    if (code !== 'ENOENT' || parent === path || (await isFolder(parent))) throw error;
    const first = await createFolders(parent);
    const created = await createFolders(path);
    return first ?? created;
  }
}
