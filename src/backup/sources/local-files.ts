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
import { TreeDigest } from '../formats/tree-digest.js';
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
    const folder = dirname(path);
    const name = basename(path);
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
  // ZooKeeper's own name has the zxid at which the snapshot was started, so loading it shows whether it is exact.
  const { name, warning } = isDataFile('data', basename(path)) ? { name: basename(path) } : await examineRenamed(path);
  const data = new Map([[name, (await stat(path)).size]]);
  return { files: { data, datalog: new Map() }, read: () => read(path), warning };
}

/** Returns the name that ZooKeeper needs for a snapshot, and a warning unless its digest shows that it is exact. */
async function examineRenamed(path: string): Promise<{ readonly name: string; readonly warning?: string }> {
  const computed = new TreeDigest();
  // Damage is reported when the data is loaded.
  const snapshot = await readSnapshot(read(path), undefined, computed).catch(() => undefined);
  const name = `snapshot.${(snapshot?.reach ?? 0n).toString(16)}`;
  if (snapshot?.digest === computed.value) return { name };
  const risk = 'mixes older and newer znodes, even of one transaction';
  const warning =
    snapshot?.digest === undefined
      ? `the snapshot may not be exact, and has no digest to check that: one that was written during changes ${risk}`
      : `the snapshot is not exact: it was written during changes, and ${risk}. The server's logs would correct that`;
  return { name, warning };
}
