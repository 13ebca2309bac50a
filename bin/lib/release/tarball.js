// Writes a .tar.gz file. The options of GNU's tar and that of macOS differ, and both would record the builder's user.
import { createWriteStream, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';

/** The same time for all files makes the result depend only on their contents. */
const MODIFIED_AT = new Date('2000-01-01T00:00:00Z');

/**
 * Returns the paths of the files in a folder, by their names below `prefix`.
 * @param {string} folder
 * @param {string} prefix
 * @returns {[name: string, path: string][]}
 */
export function listFiles(folder, prefix) {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return names
    .filter((name) => statSync(join(folder, name)).isFile())
    .map((name) => [`${prefix}/${name}`, join(folder, name)]);
}

/**
 * @param {string} file
 * @param {[name: string, path: string][]} files
 */
export async function writeTarball(file, files) {
  const tar = pack();
  for (const [name, path] of files) {
    const isProgram = (statSync(path).mode & 0o100) !== 0;
    tar.entry({ name, mode: isProgram ? 0o755 : 0o644, mtime: MODIFIED_AT }, readFileSync(path));
  }
  tar.finalize();
  await pipeline(tar, createGzip(), createWriteStream(file));
}
