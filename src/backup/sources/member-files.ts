/** Reads the files of a member of an ensemble that zkd manages. */
import { openThroughShell, type ContainerShell } from '../../server-access/index.js';
import { VERSION_FOLDER } from '../../zookeeper/files/index.js';
import { sourceOf, type DataSource } from './data-source.js';

/** Opens the snapshots and logs of an ensemble's member. */
export async function openMemberFiles(shell: ContainerShell): Promise<DataSource> {
  const data = `/data/${VERSION_FOLDER}`;
  const datalog = `/datalog/${VERSION_FOLDER}`;
  const location = await openThroughShell(shell, [data, datalog]);
  return sourceOf({ data: { location, path: data }, datalog: { location, path: datalog } });
}
