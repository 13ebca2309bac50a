/** Reads the files of a member. */
import {
  requireAvailable,
  Unavailable,
  type DataLocation,
  type Scope,
  type ServerAccess,
  type ServerFolders,
} from '../../../servers/access/index.js';
import { findServerFolders, versionFoldersOf, type FoundServer } from '../../../servers/copies/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { sourceOf, type DataSource } from './data-source.js';

const sourceAt = (location: DataLocation, data: string, datalog: string): DataSource =>
  sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });

/** Opens the snapshots and logs of a member of an ensemble that zkd manages. */
export async function openMemberFiles(member: ServerAccess, scope: Scope): Promise<DataSource> {
  const data = `/data/${VERSION_FOLDER}`;
  const datalog = `/datalog/${VERSION_FOLDER}`;
  return sourceAt(requireAvailable(await member.openFiles([data, datalog], scope)), data, datalog);
}

export function toDataSource(folders: ServerFolders): DataSource {
  const { data, datalog } = versionFoldersOf(folders);
  return sourceAt(folders.location, data, datalog);
}

/** Opens the snapshots and logs of any server that is serving. */
export async function openServerFiles(access: ServerAccess, scope: Scope): Promise<DataSource | Unavailable> {
  const server = await findServerFolders(access, scope);
  return server instanceof Unavailable ? server : listServedFiles(server);
}

/** Lists the files of a server that has just committed a write, and must therefore have a log. */
export async function listServedFiles(server: FoundServer): Promise<DataSource | Unavailable> {
  const folders = await server.list();
  if (folders instanceof Unavailable) return folders;
  const source = toDataSource(folders);
  if (source.files.datalog.size > 0) return source;
  return new Unavailable(`it has no transaction log in ${versionFoldersOf(folders).datalog}`);
}
