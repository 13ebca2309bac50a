/** Opens the folders into which the files of servers were copied. A server may have lost some or all of its files. */
import { readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hasSystemCode, ZkdError } from '../../../errors.js';
import { isFolder } from '../../../runtime/folders.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { DataLocation } from '../../../servers/access/index.js';
import { FOLDERS, VERSION_FOLDER, type Folder } from '../../../zookeeper/files/index.js';
import {
  findFolders,
  groupLocations,
  openFolder,
  sourceOf,
  type DataSource,
  type LocatedFolder,
  type LocationContent,
} from '../../data/index.js';

export interface CopiedServer {
  /** The folder that the user has passed, or the first of the two. */
  readonly name: string;
  readonly folders: readonly string[];
  readonly source: DataSource;
  /** The content of `myid`. It is 0 if unknown. */
  readonly id: number;
  /** The highest epoch that the server has accepted, even if it has no transaction of it. It is 0 if unknown. */
  readonly acceptedEpoch: number;
}

interface CopiedFolder extends LocationContent, Readonly<Record<Folder, LocatedFolder | undefined>> {
  readonly root: string;
}

const EPOCH_FILES = ['acceptedEpoch', 'currentEpoch'];
const LAYOUT_ADVICE = "Pass one folder for each server, or each server's dataDir followed by its dataLogDir";

export async function openCopiedServers(paths: readonly string[], signal: AbortSignal): Promise<CopiedServer[]> {
  const roots = new Set(paths.map((path) => join(path, '.')));
  const groups = groupLocations(await Promise.all(Array.from(roots, (root) => openCopiedFolder(root, signal))));
  if (groups) return Promise.all(groups.map(toServer));
  throw new ZkdError('usage', 'It is unclear which logs belong to which snapshots', { suggestions: [LAYOUT_ADVICE] });
}

async function openCopiedFolder(root: string, signal: AbortSignal): Promise<CopiedFolder> {
  const location = await openFolder(root, signal);
  const data = locate(root, location, 'data');
  const datalog = locate(root, location, 'datalog');
  const subfolders = await Promise.all(FOLDERS.map((folder) => isFolder(join(root, folder))));
  const isEntireServer = subfolders.every(Boolean);
  return { root, data, datalog, hasSnapshots: data !== undefined, hasLogs: datalog !== undefined, isEntireServer };
}

function locate(root: string, location: DataLocation, folder: Folder): LocatedFolder | undefined {
  const [path, other] = findFolders({ location, root }, folder);
  if (other === undefined) return path === undefined ? undefined : { location, path };
  throw new ZkdError('usage', `Folder "${root}" has the files of several servers, such as ${path} and ${other}`, {
    suggestions: [LAYOUT_ADVICE],
  });
}

async function toServer(group: readonly CopiedFolder[]): Promise<CopiedServer> {
  const data = group.find(({ hasSnapshots }) => hasSnapshots)?.data;
  const datalog = group.find(({ hasLogs }) => hasLogs)?.datalog;
  const roots = group.map(({ root }) => root);
  const dataDirs = roots.flatMap((root) => [root, join(root, 'data')]);
  const folders = data ? [data.path] : dataDirs.flatMap((folder) => [folder, join(folder, VERSION_FOLDER)]);
  const epochs = await Promise.all(
    folders.flatMap((folder) => EPOCH_FILES.map((name) => readNumber(join(folder, name)))),
  );
  const idFolders = data && basename(data.path) === VERSION_FOLDER ? [dirname(data.path)] : dataDirs;
  const ids = await Promise.all(idFolders.map((folder) => readNumber(join(folder, 'myid'))));
  const id = ids.find(Boolean) ?? 0;
  const source = sourceOf({ data, datalog });
  return { name: roots[0] ?? '', folders: roots, source, id, acceptedEpoch: Math.max(...epochs) };
}

/** Returns 0 if the file is missing or damaged. */
async function readNumber(file: string): Promise<number> {
  const only = (error: unknown): boolean => hasSystemCode(error, 'ENOENT') || hasSystemCode(error, 'ENOTDIR');
  const text = await readFile(file, 'utf8').catch(
    ignoreError('A standalone server has neither epoch files nor an id', { only }),
  );
  return /^\d{1,9}\s*$/.test(text ?? '') ? Number(text) : 0;
}
