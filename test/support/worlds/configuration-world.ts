/** Reads and changes a configuration with text values on an in-memory ZooKeeper. */
import {
  changeKeys,
  readConfiguration,
  type ChangeResult,
  type Configuration,
} from '../../../src/services/configuration/index.js';
import type { SessionOptions, ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

export const ROOT = '/config';

/** Values by key. Null deletes the key. */
export type Values = Readonly<Record<string, string | null>>;

export const textOf = ({ keys }: Configuration): Record<string, string> =>
  Object.fromEntries([...keys].map(([key, { value }]) => [key, value.toString()]));

export const changeText = (session: ZooKeeperSession, values: Values): Promise<ChangeResult> =>
  changeKeys(session, {
    root: ROOT,
    by: 'a test',
    changes: Object.entries(values).map(([key, value]) => ({ key, value: value === null ? null : Buffer.from(value) })),
  });

export const readText = async (session: ZooKeeperSession, prefix?: string): Promise<Record<string, string>> =>
  textOf(await readConfiguration(session, { root: ROOT, prefix }));

export async function createConfigurationWorld(options: Partial<SessionOptions> = {}) {
  const server = new FakeZooKeeper();
  const open = (more: Partial<SessionOptions> = {}): Promise<ZooKeeperSession> =>
    openFakeSession(server, { servers: [{ host: 'fake', port: 2181 }], ...options, ...more });
  const session = await open();
  return {
    server,
    open,
    session,
    change: (values: Values) => changeText(session, values),
    read: (prefix?: string) => readText(session, prefix),
    /** Returns the znodes that staged changes have left behind. */
    leftovers: () => server.tree.paths.filter((path) => /^\/zkd\/config\/(staged|changers)\//.test(path)),
  };
}
