/** Lists the snapshots and transaction logs of a server with the space that they occupy. */
import { posix } from 'node:path';
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { isAllZeros } from '../../runtime/streams/zeros.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { DataLocation, Shell } from '../../servers/access/index.js';
import { isDataFile, zxidIn, type Folder } from '../../zookeeper/files/index.js';

export interface DataFile {
  readonly name: string;
  readonly path: string;
  readonly zxid: bigint;
  /** The length of the file. That of a log includes its preallocated part. */
  readonly sizeBytes: number;
  /** The space on the disk. On most file systems, the preallocated part of a log occupies none. */
  readonly usedBytes: number;
  /** Unknown for a file that was copied. */
  readonly modifiedAtMs?: number;
  /** Changes if the file is replaced or written again. `remove-files.sh` uses the same format. Unknown for a copy. */
  readonly identity?: string;
}

/** Both lists start with the oldest file. */
export interface DataFiles {
  readonly snapshots: readonly DataFile[];
  readonly logs: readonly DataFile[];
}

/** The paths of the folders that directly contain the files. */
export type DataFolders = Readonly<Record<Folder, string>>;

const STAT_FORMAT = '%b %B %i %s %Y %n';
const STAT_LINE = /^(\d+) (\d+) (\d+ (\d+) (\d+)) (.+)$/;

export const sumUsedBytes = (files: readonly DataFile[]): number =>
  files.reduce((sum, { usedBytes }) => sum + usedBytes, 0);

/** Lists the files. A folder that does not exist is empty. */
export async function listDataFiles(shell: Shell, folders: DataFolders): Promise<DataFiles> {
  const snapshots = await listFolder(shell, 'data', folders.data);
  return { snapshots, logs: await listFolder(shell, 'datalog', folders.datalog) };
}

async function listFolder(shell: Shell, kind: Folder, folder: string): Promise<DataFile[]> {
  const output = await shell.readText(`stat -c '${STAT_FORMAT}' ${asShellWord(folder)}/* 2>&1`);
  const lines = output.split('\n').filter(Boolean);
  const errorLine = lines.find((line) => !STAT_LINE.test(line) && !/No such file/i.test(line));
  if (errorLine !== undefined) throw new ZkdError('failure', `its files cannot be listed: ${errorLine}`);
  const files = lines.flatMap(parseLine).filter(({ name }) => isDataFile(kind, name));
  return files.sort((a, b) => compare(a.zxid, b.zxid));
}

function parseLine(line: string): DataFile[] {
  const [, blocks, blockBytes, identity = '', size, seconds, path] = STAT_LINE.exec(line) ?? [];
  if (path === undefined) return [];
  const name = posix.basename(path);
  const usedBytes = Number(blocks) * Number(blockBytes);
  const modifiedAtMs = 1000 * Number(seconds);
  return [{ name, path, zxid: zxidIn(name), sizeBytes: Number(size), usedBytes, modifiedAtMs, identity }];
}

/** Lists the files that were copied from a server without a shell. The space that they occupy is an estimate. */
export async function listCopiedFiles(location: DataLocation, folders: DataFolders): Promise<DataFiles> {
  const snapshots = await listCopiedFolder(location, 'data', folders.data);
  return { snapshots, logs: await listCopiedFolder(location, 'datalog', folders.datalog) };
}

async function listCopiedFolder(location: DataLocation, kind: Folder, folder: string): Promise<DataFile[]> {
  const files: DataFile[] = [];
  for (const [name, sizeBytes] of location.folders.get(folder) ?? []) {
    if (!isDataFile(kind, name)) continue;
    const path = posix.join(folder, name);
    const usedBytes = kind === 'data' ? sizeBytes : await countWrittenBytes(location.read(path, sizeBytes));
    files.push({ name, path, zxid: zxidIn(name), sizeBytes, usedBytes });
  }
  return files.sort((a, b) => compare(a.zxid, b.zxid));
}

/** Returns the length of a log without its preallocated part. */
async function countWrittenBytes(log: Bytes): Promise<number> {
  let offset = 0;
  let writtenBytes = 0;
  for await (const chunk of log) {
    if (!isAllZeros(chunk)) writtenBytes = offset + chunk.findLastIndex((byte) => byte !== 0) + 1;
    offset += chunk.length;
  }
  return writtenBytes;
}
