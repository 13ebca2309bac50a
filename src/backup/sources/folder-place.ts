/** Files on this machine. */
import { createReadStream } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { messageOf, ZkdError } from '../../errors.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { unpacked } from '../formats/compressed.js';
import { isAnyDataFile, isDataFile, VERSION_FOLDER } from '../formats/data-files.js';
import { readSnapshot } from '../formats/snapshot.js';
import { beginningOf, type DataPlace, type DataSource } from './data-source.js';

const unreadable = (path: string, cause: unknown): ZkdError =>
  new ZkdError('usage', `The data of ZooKeeper in "${path}" cannot be read: ${messageOf(cause)}`, { cause });

async function* read(path: string): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* createReadStream(path) as Bytes;
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** Follows symbolic links. `root` may also be a single file. */
export async function folderPlace(root: string): Promise<DataPlace> {
  const folders = new Map<string, Map<string, number>>();
  const seen = new Set<string>();
  let refusal: ZkdError | undefined;
  const visit = async (path: string): Promise<void> => {
    const [folder, name] = [dirname(path), basename(path)];
    try {
      const found = await stat(path);
      if (found.isFile() && isAnyDataFile(name))
        folders.set(folder, (folders.get(folder) ?? new Map<string, number>()).set(name, found.size));
      const real = found.isDirectory() ? await realpath(path) : undefined;
      if (real === undefined || seen.has(real)) return;
      seen.add(real);
      for (const entry of await readdir(path, { withFileTypes: true }))
        if (!entry.isFile() || isAnyDataFile(entry.name)) await visit(join(path, entry.name));
    } catch (error) {
      if (error instanceof ZkdError) throw error;
      if (name === VERSION_FOLDER) throw unreadable(path, error);
      // Such as lost+found.
      refusal ??= unreadable(path, error);
    }
  };
  await visit(root);
  if (refusal && folders.size === 0) throw refusal;
  return { folders, read };
}

/** A snapshot under any name; undefined if the file is something else. */
export async function snapshotSource(path: string): Promise<DataSource | undefined> {
  const beginning = await buffer(beginningOf(unpacked(read(path)), 4)).catch(() => undefined);
  if (beginning?.toString() !== 'ZKSN') return undefined;
  let name = basename(path);
  // ZooKeeper takes the zxid from the name. Damage is reported when the data is examined.
  const isStartUnknown = !isDataFile('data', name);
  if (isStartUnknown)
    name = `snapshot.${((await readSnapshot(read(path)).catch(() => undefined))?.reach ?? 0n).toString(16)}`;
  const data = new Map([[name, (await stat(path)).size]]);
  return { files: { data, datalog: new Map() }, read: () => read(path), isStartUnknown };
}
