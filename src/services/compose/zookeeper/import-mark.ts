/**
 * Remembers that a new ensemble still lacks the data of the project's earlier ZooKeeper, whatever is written to it
 * meanwhile. The mark is a znode, so the import removes it when it replaces the ensemble's data.
 */
import { listChildNames, type ZooKeeperSession } from '../../../zookeeper/index.js';

const MARK = 'zkd-awaits-import';

/** An empty ensemble counts too, because zkd may have been killed before it wrote the mark. */
export async function awaitsImport(session: ZooKeeperSession): Promise<boolean> {
  const names = await listChildNames(session, '/');
  return names.includes(MARK) || names.every((name) => name === 'zookeeper');
}

export async function markForImport(session: ZooKeeperSession): Promise<void> {
  if (!(await session.exists(`/${MARK}`))) await session.create(`/${MARK}`, Buffer.alloc(0));
}

export async function clearImportMark(session: ZooKeeperSession): Promise<void> {
  if (await session.exists(`/${MARK}`)) await session.delete(`/${MARK}`);
}
