/** Reads the files of a member of an ensemble that zkd manages. */
import { requireAvailable, type Scope, type ServerAccess } from '../../server-access/index.js';
import { VERSION_FOLDER } from '../../zookeeper/files/index.js';
import { sourceOf, type DataSource } from './data-source.js';

/** Opens the snapshots and logs of a member. */
export async function openMemberFiles(member: ServerAccess, scope: Scope): Promise<DataSource> {
  const data = `/data/${VERSION_FOLDER}`;
  const datalog = `/datalog/${VERSION_FOLDER}`;
  const location = requireAvailable(await member.openFiles([data, datalog], scope));
  return sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });
}
