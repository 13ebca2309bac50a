/** Finds the deletion that has removed a tree. */
import { formatHex } from '../../../zookeeper/index.js';
import type { DataSource } from '../../data/index.js';
import type { Deletion } from '../deletions/deletion-list.js';
import { History } from '../history.js';

/**
 * Returns the deletion that has removed the root of the tree at `zxid`. A container or TTL znode that has expired
 * belongs to none.
 */
export async function findDeletionOf(source: DataSource, path: string, zxid: bigint): Promise<Deletion | undefined> {
  const point = { text: formatHex(zxid), zxid };
  const history = new History({ path, recursive: true, since: point, until: point, deletionAt: zxid });
  // Faults are ignored here, because the restore checks the part of the logs that it uses.
  const reading = history.read(source, () => undefined);
  while (!(await reading.next()).done);
  return history.deletions.find(({ last }) => last.zxid === zxid);
}
