/** `cluster top`, `cluster query` and the child watches of `session ls`, on real servers with a real client. */
import { beforeAll, expect, it } from 'vitest';
import type { SessionEntry } from '../../../src/servers/sessions/index.js';
import type { LoadReport, MemberResponse } from '../../../src/operations/top/index.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles } from '../../support/scenario.js';

const ensembles = useEnsembles();
let name = '';
let connect = '';
let client: ZooKeeperSession;

beforeAll(async () => {
  ({ name, connect } = (await ensembles.share(3)).cluster);
  client = await openSession({ servers: parseConnectString(connect).servers.slice(-1) });
  ensembles.defer(() => client.close());
  await client.create('/busy_app', Buffer.alloc(0));
});

it('top finds the busy session and path, and counts each write once', async () => {
  const done = new AbortController();
  const writing = (async () => {
    while (!done.signal.aborted) await client.set('/busy_app', Buffer.from('x'));
  })();
  const measuring = succeed<LoadReport>(['cluster', 'top', '--connect', connect, '--interval', '1s', '--count', '1']);
  const load = await measuring.finally(() => done.abort());
  await writing;

  expect(load.members.map(({ id }) => id)).toEqual([1, 2, 3]);
  expect(load.sessions?.[0]).toMatchObject({ id: client.id, member: 3 });
  expect(load.paths?.[0]?.path).toBe('/busy_app');
  const writes = load.members[2]?.writesPerSecond ?? 0;
  expect(load.paths?.[0]?.writesPerSecond).toBeGreaterThan(writes / 2);
  expect(load.paths?.[0]?.writesPerSecond).toBeLessThan(writes * 2);
  expect(load.members[2]?.writeLatencyMs).not.toBeNull();
});

it('query returns the response of each member', async () => {
  const { members } = await succeed<{ members: MemberResponse[] }>(['cluster', 'query', 'conf', name]);
  expect(members.map(({ answer }) => /^serverId=(\d+)/m.exec(answer ?? '')?.[1])).toEqual(['1', '2', '3']);
});

it('session ls counts a child watch, which wchc does not list', async () => {
  await client.watchChildren('/busy_app');
  const { sessions } = await succeed<{ sessions: SessionEntry[] }>(['session', 'ls', '--watches', '--cluster', name]);
  expect(sessions.find(({ id }) => id === client.id)).toMatchObject({ watches: 0, childWatches: 1 });
});
