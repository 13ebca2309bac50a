/** The ensemble that a file of browser tests shows, and the sessions that fill it. */
import { onTestFinished } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../src/zookeeper/index.js';
import type { Cluster, Ensembles } from './scenario.js';
import { launchBrowser } from './web-ui.js';

interface ShareOptions {
  readonly size?: 1 | 3;
  /** The session's `USER:PASSWORD` for the scheme `digest`. */
  readonly credential?: string;
}

export function connectTo(cluster: Cluster, credential?: string): Promise<ZooKeeperSession> {
  const { servers } = parseConnectString(cluster.connect);
  return openSession({ servers, auth: credential === undefined ? [] : [{ scheme: 'digest', credential }] });
}

/** Opens a session that ends with the test. */
export async function connectForTest(cluster: Cluster): Promise<ZooKeeperSession> {
  const session = await connectTo(cluster);
  onTestFinished(() => session.close());
  return session;
}

/** Starts the shared ensemble and the browser, and opens a session that ends with the file. */
export async function shareWithBrowser(
  ensembles: Ensembles,
  { size, credential }: ShareOptions = {},
): Promise<{ cluster: Cluster; session: ZooKeeperSession }> {
  const [{ cluster }] = await Promise.all([ensembles.share(size), launchBrowser()]);
  const session = await connectTo(cluster, credential);
  ensembles.defer(() => session.close());
  return { cluster, session };
}
