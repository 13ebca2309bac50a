import type { ZooKeeperSession } from './port.js';

/** Calls `work` with a session that sees the whole tree. If `session` has a chroot, that is a second one. */
export async function withoutChroot<T>(
  session: ZooKeeperSession,
  work: (rootSession: ZooKeeperSession) => Promise<T>,
): Promise<T> {
  if (session.chroot === null) return work(session);
  const rootSession = await session.openWithoutChroot();
  try {
    return await work(rootSession);
  } finally {
    await rootSession.close();
  }
}
