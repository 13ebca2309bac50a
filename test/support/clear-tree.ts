/** Deletes all znodes that tests have left in an ensemble, whatever their ACLs are. */
import { hasReason } from '../../src/errors.js';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { removeTree } from '../../src/znodes/index.js';

export async function clearTree(connect: string, superUser: string): Promise<void> {
  const auth = [{ scheme: 'digest', credential: superUser }];
  const session = await openSession({ servers: parseConnectString(connect).servers, auth });
  const { children } = await session.children('/');
  for (const child of children.filter((name) => name !== 'zookeeper')) {
    await removeTree(session, `/${child}`).catch((error: unknown) => {
      // The server deletes the empty container znodes of locks itself, once a minute.
      if (!hasReason(error, 'no-node')) throw error;
    });
  }
  const quotas = await session.children('/zookeeper/quota');
  for (const child of quotas.children) await removeTree(session, `/zookeeper/quota/${child}`);
  await session.close();
}
