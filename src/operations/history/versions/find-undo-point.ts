/** Finds the point to which a deleted tree has to be restored. */
import { formatHex } from '../../../zookeeper/index.js';
import { History } from '../history.js';
import type { DataSource } from '../../data/index.js';

/**
 * Returns the zxid before which the tree was most complete, for the deletion that has removed its root at `zxid`.
 * Earlier deletions in the tree are not undone by restoring that point.
 */
export async function findUndoPoint(source: DataSource, path: string, zxid: bigint): Promise<bigint> {
  const point = { text: formatHex(zxid), zxid };
  const history = new History({ path, recursive: true, since: point, until: point, deletionAt: zxid });
  // Faults are ignored here, because the restore checks the part of the logs that it uses.
  const reading = history.read(source, () => undefined);
  while (!(await reading.next()).done);
  // A container or TTL znode that has expired belongs to no deletion.
  return history.deletions.find(({ last }) => last.zxid === zxid)?.best.zxid ?? zxid;
}
