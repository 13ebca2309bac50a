import { beforeEach, describe, expect, it } from 'vitest';
import { findElections, findLocks } from '../../../../src/services/recipes/inspect/find-locks.js';
import { readHolders } from '../../../../src/services/recipes/inspect/holders.js';
import { inspectLock } from '../../../../src/services/recipes/inspect/inspect.js';
import { watchHolder, type HolderEvent } from '../../../../src/services/recipes/inspect/watch-holder.js';
import { requestResignation, inspectElection } from '../../../../src/services/recipes/inspect/inspection.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { curator, kazoo, kazooLease, others, zookeeper } from '../../../support/contender-names.js';
import { failureOf } from '../../../support/failure-of.js';

let server: FakeZooKeeper;
let session: ZooKeeperSession;
beforeEach(async () => {
  server = new FakeZooKeeper();
  session = await openFakeSession(server);
});
const signal = new AbortController().signal;

/** Creates every recipe in its own path, and some znodes that belong to no recipe. */
function putEverything(): void {
  server.putAll([
    `/a/mutex/${curator.mutex(1)}`,
    `/a/mutex/${curator.mutex(2)}`,
    `/a/rw/${curator.read(1)}`,
    `/a/rw/${curator.read(2)}`,
    `/a/rw/${curator.write(3)}`,
    `/a/sem/leases/${curator.lease(1)}`,
    `/a/sem/locks/${curator.mutex(1)}`,
    `/a/sub/locks/${curator.mutex(1)}`,
    `/a/latch/${curator.latch(1)}`,
    `/a/two/${kazoo.lock(1)}`,
    `/a/two/${zookeeper.election(1)}`,
    `/a/go/${others.go(1)}`,
    `/a/hive/${others.hiveExclusive(1)}`,
    `/a/ruby/${others.rubyExclusive(1)}`,
    `/a/other/config`,
    `/a/queue/queue-0000000001`,
    `/a/ksem-__lock__/${kazoo.lock(1)}`,
  ]);
  server.put('/a/ksem', { data: '2' });
  server.put(`/a/ksem/${kazooLease('a')}`);
  server.put('/a/controller', { data: '{"brokerid":1}' });
}
const summaryOf = ({
  states,
}: {
  readonly states: readonly { readonly path: string; readonly recipe: string }[];
}): string[] => states.map(({ path, recipe }) => `${path} ${recipe}`);

describe('a search below a path', () => {
  it('finds every lock once, including those with the same names as elections', async () => {
    putEverything();
    expect(summaryOf(await findLocks(session, { root: '/', signal }))).toEqual([
      '/a/go go-zookeeper-lock',
      '/a/hive hive-lock',
      '/a/ksem kazoo-semaphore',
      '/a/mutex curator-mutex',
      '/a/ruby ruby-zk-lock',
      '/a/rw curator-read-write',
      '/a/sem curator-semaphore',
      '/a/sub/locks curator-mutex',
      '/a/two kazoo-lock',
    ]);
  });

  it('finds every election once, including those with the same names as locks', async () => {
    putEverything();
    expect(summaryOf(await findElections(session, { root: '/a', signal }))).toEqual([
      '/a/controller kafka-controller',
      '/a/go go-zookeeper-lock',
      '/a/latch curator-latch',
      '/a/mutex curator-selector',
      '/a/sub/locks curator-selector',
      '/a/two zookeeper-election',
      '/a/two kazoo-election',
    ]);
  });

  it('finds no election if all contenders are "lock run" commands', async () => {
    for (const path of ['/own', '/mixed']) server.put(`${path}/${curator.mutex(1)}`, { data: '{"zkd":{"pid":7}}' });
    server.put(`/mixed/${curator.mutex(2)}`);
    expect(summaryOf(await findElections(session, { root: '/', signal }))).toEqual(['/mixed curator-selector']);
  });
});

describe('inspecting one path', () => {
  it('distinguishes an empty lock from other znodes and from a missing one', async () => {
    server.putAll(['/free', '/none/config']);
    expect((await inspectLock(session, '/free')).state).toMatchObject({ held: false, recipe: 'unknown' });
    for (const inspect of [inspectLock, inspectElection]) {
      expect(await failureOf(inspect(session, '/none'))).toMatchObject({
        code: 'not-found',
        details: { reason: 'no-contenders' },
      });
      expect(await failureOf(inspect(session, '/gone'))).toMatchObject({
        code: 'not-found',
        details: { reason: 'no-node' },
      });
    }
  });

  it('omits contenders that leave meanwhile', async () => {
    server.putAll([`/lock/${curator.mutex(1)}`, `/lock/${curator.mutex(2)}`]);
    server.onRequest = ({ method, path }) => {
      if (method === 'get' && path.endsWith('1')) server.remove(path);
    };
    expect((await inspectLock(session, '/lock')).state).toMatchObject({ holders: [{ sequence: 2 }], waiters: [] });
  });

  it('finds the same holders without reading the waiters', async () => {
    putEverything();
    for (const path of ['/a/mutex', '/a/rw', '/a/sem', '/a/two', '/a/go', '/a/ksem']) {
      const nodesOf = (found: readonly { readonly node: string }[]): string[] => found.map(({ node }) => node);
      expect(nodesOf(await readHolders(session, path, 'lock'))).toEqual(
        nodesOf((await inspectLock(session, path)).state.holders),
      );
    }
    const asked = server.requests.length;
    await readHolders(session, '/a/mutex', 'lock');
    expect(server.requests.slice(asked).filter(({ path }) => path.endsWith('2'))).toEqual([]);
  });
});

describe('watching the holders', () => {
  let stop: AbortController;
  let seen: string[];
  let opened: ZooKeeperSession[];
  let watching: Promise<void>;
  /** The session timeout of the watch. */
  const watch = (sessionTimeoutMs = 30_000): void => {
    stop = new AbortController();
    seen = [];
    opened = [];
    const look = (asked: ZooKeeperSession) => readHolders(asked, '/lock', 'lock');
    const open = async (): Promise<ZooKeeperSession> => {
      const next = await openFakeSession(server, { servers: [], sessionTimeoutMs });
      opened.push(next);
      return next;
    };
    const tell = ({ type, held }: HolderEvent<{ readonly node: string }>): void =>
      void seen.push(`${type} ${Number(held.node.slice(-10))}`);
    const onConnection = (isThere: boolean): void => void seen.push(isThere ? 'there' : 'gone');
    watching = (async () => {
      const events = watchHolder({
        path: '/lock',
        signal: stop.signal,
        open,
        onConnection,
        readHolders: look,
        keyOf: ({ node }) => node,
      });
      for await (const event of events) tell(event);
    })();
    watching.catch(() => undefined);
  };
  const sees = async (...events: string[]): Promise<void> => {
    await expect.poll(() => seen, { interval: 5 }).toEqual(events);
    seen.length = 0;
  };
  const last = (): ZooKeeperSession => opened.at(-1) ?? session;

  it('reports each change, even if the lock is removed and created again', async () => {
    watch();
    server.putAll([`/lock/${curator.mutex(1)}`, `/lock/${curator.mutex(2)}`]);
    await sees('acquired 1');
    server.remove(`/lock/${curator.mutex(1)}`);
    await sees('released 1', 'acquired 2');
    server.remove('/lock');
    await sees('released 2');
    server.put(`/lock/${curator.mutex(3)}`);
    await sees('acquired 3');
    stop.abort(new Error('enough'));
    await expect(watching).rejects.toThrow('enough');
  });

  it.each([
    ['expires', () => server.expire(last())],
    ['is disconnected beyond its timeout', () => server.disconnect(last())],
  ])('continues in a new session if the first one %s, and reports what has changed meanwhile', async (_, lose) => {
    server.putAll([`/lock/${curator.mutex(1)}`, `/lock/${curator.mutex(2)}`]);
    watch(100);
    await sees('acquired 1');
    lose();
    server.remove(`/lock/${curator.mutex(1)}`);
    await sees('gone', 'there', 'released 1', 'acquired 2');
    server.remove('/lock');
    await sees('released 2');
    expect(opened.map(({ state }) => state)).toEqual([expect.stringMatching(/^(expired|closed)$/), 'connected']);
    stop.abort(new Error('enough'));
    await expect(watching).rejects.toThrow('enough');
    expect(last().state).toBe('closed');
  });

  it('fails if no new session can be opened', async () => {
    watch();
    server.put('/lock');
    await expect.poll(() => opened.length).toBe(1);
    server.unreachable = 'No server answers';
    server.expire(last());
    expect(await failureOf(watching)).toMatchObject({ code: 'zookeeper-unavailable', message: 'No server answers' });
  });
});

describe('a request to resign', () => {
  const node = `/latch/${curator.latch(1)}`;
  const leader = async () => {
    server.put(node, { data: 'me' });
    const found = (await inspectElection(session, '/latch')).state.leader;
    if (!found) throw new Error('nobody leads');
    return found;
  };

  it('resolves when the node of the leader is gone', async () => {
    const asking = requestResignation(session, await leader(), { waitMs: 5000, signal });
    await expect.poll(() => server.text(node), { interval: 5 }).toBe('__REVOKE__');
    server.remove(node);
    await asking;
    await requestResignation(session, { node } as Awaited<ReturnType<typeof leader>>, { waitMs: 0, signal });
  });

  it('times out if the node stays', async () => {
    expect(await failureOf(requestResignation(session, await leader(), { waitMs: 1, signal }))).toMatchObject({
      code: 'timeout',
      details: { node },
    });
  });
});
