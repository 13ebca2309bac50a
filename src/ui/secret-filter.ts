/** Decides which data the web UI hides. */
import { findSecrets } from '../configuration/index.js';
import type { ZooKeeperSession } from '../zookeeper/index.js';
import type { FeedContext } from './feeds/feed.js';

/**
 * Whether the data of a znode is hidden as a secret, because not everyone can read the znode or one of its ancestors.
 * This rule for secret keys applies to the entire tree, because a configuration can be below any root.
 */
export async function isHidden(
  session: ZooKeeperSession,
  path: string,
  { showsSecrets }: FeedContext,
): Promise<boolean> {
  if (showsSecrets) return false;
  const secrets = await findSecrets(session, { root: '/', keys: [path], known: new Map([[path, { path }]]) });
  return secrets.size > 0;
}
