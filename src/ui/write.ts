/** The changes that the page can make. */
import { ZkdError } from '../errors.js';
import { checkSameNode, decompress, createNode, checkRemovable } from '../znodes/index.js';
import { checkPath, isUnmaskedAcl, parentPath } from '../zookeeper/index.js';
import type { UiContext } from './context.js';

export const WRITE_ACTIONS = ['create', 'set', 'remove'] as const;

export async function applyWrite(
  action: (typeof WRITE_ACTIONS)[number],
  { path, text = '', version, czxid }: Readonly<Record<string, unknown>>,
  context: UiContext,
): Promise<void> {
  if (!context.mayWrite) throw new ZkdError('denied', 'This page is read-only: start "zkd ui" with --write');
  if (typeof path !== 'string' || typeof text !== 'string')
    throw new ZkdError('usage', 'A write needs a path and a text');
  const { session } = await context.connect();
  try {
    if (action === 'create') {
      // As "config set" does: a new secret must not be readable by everybody.
      const { acl } = await session.getAcl(parentPath(checkPath(path)) ?? '/');
      if (!isUnmaskedAcl(acl))
        throw new ZkdError('denied', 'No permission to read the whole ACL of the parent, which the new znode gets');
      await createNode(session, { path, data: Buffer.from(text), acl, parents: false });
      return;
    }
    // To ZooKeeper, -1 means any version.
    if (typeof version !== 'number' || version !== (version | 0) || version === -1 || typeof czxid !== 'string')
      throw new ZkdError('usage', 'A change needs the version that was read');
    await checkSameNode(session, checkPath(path), czxid);
    if (action === 'set')
      await session.set(path, decompress(path, (await session.get(path)).data).compress(Buffer.from(text)), {
        version,
      });
    else {
      checkRemovable(path, session.chroot);
      await session.delete(path, { version });
    }
  } finally {
    await session.close();
  }
}
