/**
 * Packs and unpacks the tar archives in which engines exchange files. Whole archives are kept in memory, because they
 * contain only configuration files, not ZooKeeper's data. Unpacking returns only regular files; links to anything
 * outside the archive are ignored.
 */
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { readTar, type Bytes } from '../../runtime/streams/tar.js';
import type { FileEntry } from '../engine.js';

/**
 * Groups the entries by the directory in which the engine should unpack them. This is an entry's deepest parent that is
 * not itself an entry. If that directory is missing, the engine rejects the write instead of creating the directory. An
 * entry at or below one of the `mounts` is unpacked inside that mount.
 */
export function groupByExistingDirectory(
  files: readonly FileEntry[],
  mounts: readonly string[] = [],
): ReadonlyMap<string, readonly FileEntry[]> {
  const entries = files.map((file) => ({ ...file, path: posix.resolve('/', file.path) }));
  const listed = new Set(entries.filter(({ content }) => content === undefined).map(({ path }) => path));
  return Map.groupBy(entries, (entry) => {
    let root = posix.dirname(entry.path);
    while (listed.has(root) && root !== '/') root = posix.dirname(root);
    const folder = entry.content === undefined ? entry.path : posix.dirname(entry.path);
    for (const mount of mounts) if (mount.length > root.length && `${folder}/`.startsWith(`${mount}/`)) root = mount;
    return root;
  });
}

/**
 * Returns a tar archive of these entries, with names relative to `root`. Entries without content are directories. The
 * order is kept.
 */
export async function packArchive(entries: readonly FileEntry[], root = '/'): Promise<Buffer> {
  // Most commands write no files, and would only start later with this library.
  const { pack } = await import('tar-stream');
  const archive = pack();
  const mtime = new Date();
  const prefix = root.endsWith('/') ? root : `${root}/`;
  for (const { path, content, mode, uid, gid } of entries) {
    const header = { name: path.slice(prefix.length) || './', mode, uid, gid, mtime };
    if (content === undefined) archive.entry({ ...header, type: 'directory' });
    else archive.entry(header, typeof content === 'string' ? content : Buffer.from(content));
  }
  archive.finalize();
  return buffer(archive);
}

/** A regular file in an archive. */
export type ArchivedFile = Omit<FileEntry, 'path' | 'content'> & { readonly content: Buffer };

/**
 * Returns the regular files of a tar archive by name. A hard link is returned as the file it links to. Rejects if the
 * archive is truncated.
 */
export async function unpackArchive(archive: Bytes): Promise<Map<string, ArchivedFile>> {
  const files = new Map<string, ArchivedFile>();
  const links: [name: string, target: string][] = [];
  for await (const { name, type, linkname, mode, uid, gid, content } of readTar(archive)) {
    if (type === 'file' || type === 'contiguous-file') {
      files.set(name, { content: await buffer(content), mode: mode & 0o7777, uid, gid });
    }
    if (type === 'link' && typeof linkname === 'string') links.push([name, linkname]);
  }
  for (const [name, target] of links) {
    const file = files.get(target);
    if (file !== undefined) files.set(name, file);
  }
  return files;
}

/** Whether an archive contains a non-empty file whose name starts with `prefix`. Stops reading at the first match. */
export async function hasEntry(archive: Bytes, prefix: string): Promise<boolean> {
  for await (const { name, size } of readTar(archive)) if (name.startsWith(prefix) && size > 0) return true;
  return false;
}
