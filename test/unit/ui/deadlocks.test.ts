/** The feed of the deadlocks in the overview, on an in-memory ZooKeeper. */
import { expect, it } from 'vitest';
import type { FeedContext } from '../../../src/ui/feeds/feed.js';
import { deadlocksFeed } from '../../../src/ui/feeds/holders.js';
import { createNode } from '../../../src/znodes/index.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { curator } from '../../support/contender-names.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

/** The search does not need to know who owns the sessions. */
const WITHOUT_SERVERS = {
  addresses: [],
  probeAddresses: async () => ({ servers: [], verify: async () => [] }),
  identifyServers: async () => [],
};

/** Lets two clients wait for each other at two locks below `root`, and returns one of them. */
async function createDeadlock(server: FakeZooKeeper, root: string): Promise<ZooKeeperSession> {
  const contend = (client: ZooKeeperSession, lock: string, number: number) => {
    const path = `${root}/${lock}/${curator.mutex(number)}`;
    return createNode(client, { path, data: Buffer.alloc(0), parents: true, mode: 'ephemeral' });
  };
  const [first, second] = await Promise.all([openFakeSession(server), openFakeSession(server)]);
  await contend(first, 'a', 0);
  await contend(second, 'b', 0);
  await contend(second, 'a', 1);
  await contend(first, 'b', 1);
  return first;
}

it('the overview searches at once after a deadlock has ended, and otherwise pauses', async () => {
  const server = new FakeZooKeeper();
  const client = await createDeadlock(server, '/ending');
  await createDeadlock(server, '/lasting');
  const { signal } = new AbortController();
  const lookup = {
    session: await openFakeSession(server),
    connection: WITHOUT_SERVERS,
    adminUrls: [],
    signal,
    queryEngine: async () => undefined,
    warn() {},
    onPartial() {},
  };
  const context = { signal, monitor: { status: { read() {} } }, openLookup: async () => lookup };
  const feed = deadlocksFeed.follow('', context as unknown as FeedContext);
  const readNext = async () => {
    const startedAtMs = performance.now();
    const { value } = await feed.next();
    const hasPaused = performance.now() - startedAtMs > 10_000;
    return { count: value?.search?.deadlocks.length, hasChanged: value?.search?.hasChanged, hasPaused };
  };
  expect(await readNext()).toMatchObject({ count: 2 });
  await client.close();
  expect(await readNext()).toMatchObject({ hasChanged: true });
  expect(await readNext()).toEqual({ count: 1, hasChanged: false, hasPaused: false });
  expect(await readNext()).toEqual({ count: 1, hasChanged: false, hasPaused: true });
});
