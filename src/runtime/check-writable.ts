/** Checks whether files can be written, without writing any. */
import { access, constants, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { hasSystemCode } from '../errors.js';

/** Rejects with the cause unless files can be created in this folder. */
export async function checkWritable(folder: string): Promise<void> {
  if (!(await stat(folder)).isDirectory()) throw new Error(`"${folder}" is not a folder`);
  await access(folder, constants.W_OK | constants.X_OK);
}

/** Rejects with the cause unless this folder is writable, or can be created together with its parents. */
export async function checkCreatable(folder: string): Promise<void> {
  try {
    await checkWritable(folder);
  } catch (error) {
    if (!hasSystemCode(error, 'ENOENT')) throw error;
    await checkCreatable(dirname(resolve(folder)));
  }
}
