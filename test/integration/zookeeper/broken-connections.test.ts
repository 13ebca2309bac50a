import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  sendFourLetterWord,
  digestId,
  OPEN_ACL,
  openSession,
  parseConnectString,
  parseServerStatus,
  type ServerAddress,
  type SessionOptions,
  type ZooKeeperSession,
} from '../../../src/zookeeper/index.js';
import { runChild } from '../../../src/runtime/process/run-child.js';
import { itInSoak } from '../../support/run/long-forms.js';
import { failureOf } from '../../support/failure-of.js';
import { docker, fetchStatus, useEnsembles, type Cluster } from '../../support/scenario.js';
import { openEcho, openServerProxy, type ServerProxy } from './proxy.js';

const SESSION_TIMEOUT_MS = 4000;
const none = Buffer.alloc(0);

describe('a session whose connection breaks', () => {
  const ensembles = useEnsembles();
  let cluster: Cluster;
  let servers: readonly ServerAddress[];
  const later: (() => Promise<unknown>)[] = [];
  beforeAll(async () => {
    ({ cluster } = await ensembles.share(3));
    servers = parseConnectString(cluster.connect).servers;
  });
  afterEach(async () => {
    for (const undo of later.splice(0).reverse()) await undo();
  });

  const open = async (options: Partial<SessionOptions> = {}): Promise<ZooKeeperSession> => {
    const session = await openSession({ servers, sessionTimeoutMs: SESSION_TIMEOUT_MS, timeoutMs: 20_000, ...options });
    later.push(() => session.close());
    return session;
  };
  const wired = async (
    options: Partial<SessionOptions> = {},
  ): Promise<{ proxy: ServerProxy; session: ZooKeeperSession }> => {
    const proxy = await openServerProxy(servers);
    later.push(() => proxy.close());
    return { proxy, session: await open({ servers: [proxy.address], ...options }) };
  };
  const fresh = (session: ZooKeeperSession): Promise<string> =>
    session.create('/broken-', none, { mode: 'persistent-sequential' });
  /** Starts a request that reaches the server, and drops the connection before its reply arrives. */
  const losing = async <T>(proxy: ServerProxy, request: () => Promise<T>): Promise<T> => {
    proxy.become('deaf');
    const lost = proxy.loses();
    const answer = request();
    answer.catch(() => undefined);
    await lost;
    proxy.drop();
    proxy.become('open');
    return await answer;
  };

  it('learns that it has ended if the reply to its close was lost', async () => {
    const results: boolean[] = [];
    const { proxy, session } = await wired({
      superviseRelease: async (release) => void results.push(await release(new AbortController().signal)),
    });
    await session.create('/released-', none, { mode: 'ephemeral-sequential' });
    await losing(proxy, () => session.close());
    expect(results).toEqual([true]);
  });

  it.each([
    ['stops releasing its ephemeral node when the signal aborts', false, [false]],
    ['has nothing to release after it has deleted its ephemeral node', true, []],
  ])('%s', async (_, isDeleted, expected) => {
    const results: boolean[] = [];
    const { proxy, session } = await wired({
      superviseRelease: async (release) => void results.push(await release(AbortSignal.timeout(300))),
    });
    const node = await session.create('/released-', none, { mode: 'ephemeral-sequential' });
    if (isDeleted) await session.delete(node);
    proxy.become('cut');
    await session.close();
    expect(results).toEqual(expected);
  });

  it('finds out that a create with a lost reply was applied, and does not repeat it', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    expect(await losing(proxy, () => session.create(`${root}/a`, Buffer.from('mine')))).toBe(`${root}/a`);
    const stat = await losing(proxy, () => session.createWithStat(`${root}/b`, Buffer.from('mine')));
    expect(stat).toEqual(await session.exists(`${root}/b`));
    expect((await session.get(`${root}/a`)).stat).toMatchObject({ version: 0, cversion: 0 });
    expect(await losing(proxy, () => session.create(`${root}/e`, none, { mode: 'ephemeral' }))).toBe(`${root}/e`);
    expect((await session.exists(`${root}/e`))?.ephemeralOwner).toBe(session.id);
    const path = await losing(proxy, () =>
      session.create(`${root}/s-`, Buffer.from('mine'), { mode: 'ephemeral-sequential' }),
    );
    expect((await session.children(root)).children).toEqual(['a', 'b', 'e', path.slice(root.length + 1)]);
  });

  itInSoak('resumes as soon as its server serves again, even after a long outage', async () => {
    // A standalone server grants long session timeouts.
    const { members } = (await ensembles.share()).cluster;
    const [{ address, container } = { address: '', container: '' }] = members;
    const [server = { host: '', port: 0 }] = parseConnectString(address).servers;
    const session = await open({ servers: [server], sessionTimeoutMs: 40_000 });
    await docker('kill', container);
    await sleep(8000);
    expect(session.state).toBe('disconnected');
    await docker('start', container);
    const mode = async (): Promise<string | null> =>
      parseServerStatus(await sendFourLetterWord(server, 'srvr', { timeoutMs: 500 }).catch(() => '')).mode;
    await expect.poll(mode, { timeout: 60_000, interval: 20 }).toBe('standalone');
    // On its own, the library would take six seconds longer, in which a shorter session would expire.
    await expect.poll(() => session.state, { timeout: 3000, interval: 20 }).toBe('connected');
  });

  itInSoak('resumes in time even if the event loop is blocked for most of each second', async () => {
    const proxy = await openServerProxy(servers);
    later.push(() => proxy.close());
    const known = [proxy.address];
    const session = await open({ servers: known, sessionTimeoutMs: 8000 });
    known.push(servers[0] as ServerAddress);
    const still = new Int32Array(new SharedArrayBuffer(4));
    const busy = setInterval(() => Atomics.wait(still, 0, 0, 700), 1);
    try {
      proxy.become('cut');
      await expect.poll(() => session.state, { timeout: 20_000, interval: 1 }).not.toBe('connected');
      await expect.poll(() => session.state, { timeout: 20_000, interval: 1 }).not.toBe('disconnected');
      expect(session.state).toBe('connected');
    } finally {
      clearInterval(busy);
    }
  });

  it('resumes while a child process that was started earlier is still running', async () => {
    const server = servers[0] as ServerAddress;
    const { proxy, session } = await wired();
    const over = new AbortController();
    const child = runChild({ command: ['sleep', '60'], input: none, env: process.env, signal: over.signal });
    later.push(async () => {
      over.abort();
      await child;
    });
    for (let round = 0; round < 3; round++) {
      proxy.become('cut');
      await expect.poll(() => session.state, { interval: 5 }).toBe('disconnected');
      proxy.become('open');
      await expect.poll(() => session.state, { timeout: 3000, interval: 20 }).toBe('connected');
      expect((await session.exists('/'))?.czxid).toBeDefined();
      // Another session of the process gets the descriptor number of the lost socket.
      await open({ servers: [server] });
    }
    // That session must not get the lost socket's events, or the event loop would never be idle.
    const before = process.cpuUsage();
    await sleep(1000);
    const { user, system } = process.cpuUsage(before);
    expect((user + system) / 1e6).toBeLessThan(0.5);
  });

  it("does not mistake another client's node for its own", async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    const other = await open();
    await other.create(`${root}/a`, Buffer.from('theirs'));
    const error = await failureOf(losing(proxy, () => session.create(`${root}/a`, Buffer.from('mine'))));
    expect(error.details).toMatchObject({ reason: 'node-exists' });
    expect((await session.get(`${root}/a`)).data.toString()).toBe('theirs');
  });

  it('reports an unknown outcome for a lost persistent sequential create, and does not repeat it', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    const error = await failureOf(
      losing(proxy, () => session.create(`${root}/s-`, none, { mode: 'persistent-sequential' })),
    );
    expect(error).toMatchObject({
      code: 'zookeeper-unavailable',
      details: { reason: 'connection-lost', outcome: 'unknown' },
    });
    expect((await session.children(root)).children).toHaveLength(1);
  });

  it('finds out the outcome of a lost conditional set, and repeats an unconditional one', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    expect((await losing(proxy, () => session.set(root, Buffer.from('1'), { version: 0 }))).version).toBe(1);
    const bad = await failureOf(losing(proxy, () => session.set(root, Buffer.from('2'), { version: 0 })));
    expect(bad.details['reason']).toBe('bad-version');
    expect((await losing(proxy, () => session.set(root, Buffer.from('3')))).version).toBe(3);
    expect((await session.get(root)).data.toString()).toBe('3');
  });

  it('does not send a cancelled write after a reconnect', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    proxy.become('frozen');
    const sent = failureOf(session.set(root, Buffer.from('sent')));
    proxy.become('cut');
    await expect.poll(() => session.state).toBe('disconnected');
    const waiting = failureOf(session.delete(root));
    session.cancelWrites();
    proxy.become('open');
    expect((await sent).details).toMatchObject({ outcome: 'unknown' });
    expect((await waiting).details).toMatchObject({ outcome: 'not-applied' });
    expect(await session.set(root, Buffer.from('later'))).toMatchObject({ version: 1 });
  });

  it('repeats a lost delete, and reports an unknown outcome for a conditional one', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    await session.create(`${root}/a`, none);
    await losing(proxy, () => session.delete(`${root}/a`));
    expect(await session.exists(`${root}/a`)).toBeNull();
    await session.create(`${root}/a`, none);
    const error = await failureOf(losing(proxy, () => session.delete(`${root}/a`, { version: 0 })));
    expect(error.details).toMatchObject({ reason: 'connection-lost', outcome: 'unknown' });
  });

  it('reports an unknown outcome for a lost transaction, which cannot be applied later', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    const steps = (name: string) => [{ kind: 'create' as const, path: `${root}/${name}`, data: none, acl: OPEN_ACL }];
    await session.transact(steps('first'));
    const error = await failureOf(losing(proxy, () => session.transact(steps('lost'))));
    expect(error.details).toMatchObject({ reason: 'connection-lost', outcome: 'unknown' });
    expect((await session.children(root)).children).toEqual(['first', 'lost']);
    await session.transact(steps('next'));
    expect((await session.children(root)).children).toEqual(['first', 'lost', 'next']);
  });

  it('keeps reading many nodes while the connection is dropped repeatedly', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    await Promise.all(
      Array.from({ length: 100 }, (_, index) => session.create(`${root}/${index}`, Buffer.from(String(index)))),
    );
    let isOver = false;
    const reading = Array.from({ length: 64 }, async (_, worker) => {
      for (let round = 0; !isOver; round++) {
        const child = String((worker * 7 + round) % 100);
        expect((await session.get(`${root}/${child}`)).data.toString()).toBe(child);
      }
    });
    // Drop twice while connecting, then allow one connection: a session that never gets one should fail.
    for (let drops = 0; drops < 6; drops++) {
      await sleep(150);
      proxy.drop();
      await sleep(150);
      proxy.drop();
      await session.sync(root);
    }
    isOver = true;
    await Promise.all(reading);
  });

  it('survives a connection that is lost at the moment of sending', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    for (let round = 0; round < 3; round++) {
      // A reply has just arrived: the library has registered its socket, but the event loop is not watching it yet.
      await session.get(root);
      await nextTurn();
      proxy.drop();
      await Promise.all(Array.from({ length: 8 }, () => session.exists(root)));
    }
    expect(session.state).toBe('connected');
  });

  it('does not disturb other sockets of the process when it moves to another server', async () => {
    const { proxy, session } = await wired();
    const root = await fresh(session);
    const echo = await openEcho();
    later.push(() => echo.close());
    for (let round = 0; round < 5; round++) {
      proxy.drop();
      const reading = session.get(root);
      // Sockets that are opened during the move reuse the descriptor numbers of those that were just closed.
      const echoes = await Promise.all([0, 5, 20, 60].map(async (ms) => await sleep(ms).then(() => echo.echo())));
      await reading;
      expect(await Promise.all(echoes.map((echoResult) => echoResult('still there')))).toEqual(
        echoes.map(() => 'still there'),
      );
    }
  });

  it('never lets others read the data of a node with an ACL, whichever reply is lost', async () => {
    const { proxy, session } = await wired({ auth: [{ scheme: 'digest', credential: 'alice:wonder' }] });
    const root = await fresh(session);
    const other = await open();
    const acl = [{ scheme: 'digest', id: digestId('alice:wonder'), permissions: ['read', 'admin'] as const }];
    const read: string[] = [];
    const done = new AbortController();
    const spying = (async () => {
      while (!done.signal.aborted) {
        for (const child of (await other.children(root)).children) {
          await other.get(`${root}/${child}`).then(
            ({ data }) => read.push(data.toString()),
            () => undefined,
          );
        }
      }
    })();
    for (let round = 0; round < 20; round++) {
      if (round % 5 === 4) setTimeout(() => proxy.drop(), 3);
      await session.create(`${root}/${round}`, Buffer.from('secret'), { acl }).catch(() => undefined);
    }
    done.abort();
    await spying;
    expect(read.filter((text) => text !== '')).toEqual([]);
    expect((await session.get(`${root}/0`)).data.toString()).toBe('secret');
  });

  it('times out with an unknown outcome if the server is frozen', async () => {
    // The request must time out before the session gives up its silent connection.
    const { proxy, session } = await wired({ timeoutMs: 4000, sessionTimeoutMs: 10_000 });
    const root = await fresh(session);
    proxy.become('frozen');
    const startedAt = performance.now();
    const [read, write] = await Promise.all([failureOf(session.get(root)), failureOf(session.set(root, none))]);
    expect(performance.now() - startedAt).toBeLessThan(4000 + 5000);
    expect([read.details['reason'], write.details['reason'], write.details['outcome']]).toEqual([
      'timeout',
      'timeout',
      'unknown',
    ]);
    proxy.become('open');
    proxy.drop();
  });

  it('survives a killed leader: reads are retried, and every node is created once', async () => {
    const session = await open({ sessionTimeoutMs: 10_000 });
    const root = await fresh(session);
    const names = Array.from({ length: 3000 }, (_, index) => String(index));
    const leader = `zkd-${cluster.name}-${(await fetchStatus(cluster.name)).cluster.leader}`;
    let next = 0;
    let killing: Promise<unknown> | undefined;
    const reads: Promise<unknown>[] = [];
    const work = async (): Promise<void> => {
      for (;;) {
        const child = names[next++];
        if (child === undefined) return;
        if (next === 1000) killing = docker('kill', leader);
        await session.create(`${root}/${child}`, Buffer.from(child));
        if (next % 10 === 0) reads.push(session.get(`${root}/${child}`));
      }
    };
    await Promise.all(Array.from({ length: 64 }, work));
    await Promise.all([killing, ...reads]);
    await session.sync(root);
    const { children, stat } = await session.children(root);
    expect(children).toEqual([...names].sort());
    // `cversion` counts every change of the children, so a node that was created twice would show.
    expect(stat.cversion).toBe(names.length);
    await docker('start', leader);
  });

  it('reads child lists and nodes of more than a megabyte through a proxy that splits them up', async () => {
    const { session } = await wired();
    const root = await fresh(session);
    const direct = await open();
    const names = Array.from({ length: 12_000 }, (_, number) => `${'n'.repeat(90)}-${String(number).padStart(6, '0')}`);
    for (let at = 0; at < names.length; at += 1000) {
      const steps = names
        .slice(at, at + 1000)
        .map((child) => ({ kind: 'create' as const, path: `${root}/${child}`, data: none, acl: OPEN_ACL }));
      await direct.transact(steps);
    }
    await session.sync(root);
    expect((await session.children(root)).children).toEqual(names);
    const large = Buffer.alloc(1_048_000, 'zkd');
    await direct.set(root, large);
    await session.sync(root);
    expect((await session.get(root)).data.equals(large)).toBe(true);
  });

  it('is rejected with credentials of a scheme that the server does not support', async () => {
    const auth = [{ scheme: 'nonsense', credential: 'secret-of-mine' }];
    const error = await failureOf(openSession({ servers, auth }));
    expect(error).toMatchObject({ code: 'denied', details: { reason: 'auth-failed' } });
    expect(`${error.message}${JSON.stringify(error.details)}`).not.toContain('secret-of-mine');
  });
});
