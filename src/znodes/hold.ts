/** Lets a session watch an ephemeral node that it owns. */
import { hasReason, ZkdError } from '../errors.js';
import { nodeName, parentPath, type Watch, type ZooKeeperSession } from '../zookeeper/index.js';

/**
 * Waits while the node exists; never resolves. Rejects with `not-found` if somebody removes the node, and with
 * `zookeeper-unavailable` if the session expires, which also removes the node. `onConnection` is called each time the
 * connection is lost or restored.
 */
export async function holdNode(
  session: ZooKeeperSession,
  path: string,
  onConnection: (isConnected: boolean) => void,
): Promise<never> {
  for (;;) {
    const { state, watch } = await explainExpiry(watchOwnNode(session, path), path);
    if (state === 'gone')
      throw new ZkdError('not-found', `Another client removed "${path}"`, { details: { reason: 'no-node', path } });
    if (state === 'recreated') {
      throw new ZkdError('not-found', `Another client removed "${path}" and created it again`, {
        details: { reason: 'no-node', path },
      });
    }
    for (
      let signal = await explainExpiry(watch.next(), path);
      signal !== 'fired';
      signal = await explainExpiry(watch.next(), path)
    )
      onConnection(signal === 'connected');
  }
}

/** Sets a watch on the session's own node. Without permission to read the node, watches its parent's children. */
async function watchOwnNode(
  session: ZooKeeperSession,
  path: string,
): Promise<{ readonly state: 'held' | 'gone' | 'recreated'; readonly watch: Watch }> {
  try {
    const { node, watch } = await session.watchNode(path);
    if (!node) return { state: 'gone', watch };
    return { state: node.stat.ephemeralOwner === session.id ? 'held' : 'recreated', watch };
  } catch (error) {
    const parent = parentPath(path);
    if (!hasReason(error, 'no-auth') || parent === null) throw error;
    const { children, watch } = await session.watchChildren(parent);
    return { state: children.includes(nodeName(path)) ? 'held' : 'gone', watch };
  }
}

/** Rewords a `session-expired` error to say that the node was removed, which matters more than the failed watch. */
async function explainExpiry<T>(request: Promise<T>, path: string): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!hasReason(error, 'session-expired')) throw error;
    throw new ZkdError('zookeeper-unavailable', `The session has expired, and "${path}" was removed with it`, {
      cause: error,
      details: { reason: 'session-expired', path },
    });
  }
}
