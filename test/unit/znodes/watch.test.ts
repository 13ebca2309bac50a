// @module-tag long
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { watchTree, type WatchContext, type ZnodeEvent } from '../../../src/znodes/index.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';

let server: FakeZooKeeper;
beforeEach(() => {
  server = new FakeZooKeeper();
  server.putAll(['/app', '/app/a', '/app/a/deep', '/app/b']);
});

/** Starts a watch, and returns its events so far in short form, and the sessions that it has opened. */
function watching(path: string, recursive: boolean, overrides: Partial<WatchContext> = {}) {
  const seen: string[] = [];
  const events: ZnodeEvent[] = [];
  const sessions: ZooKeeperSession[] = [];
  const stop = new AbortController();
  const open = async () => {
    const session = await openFakeSession(server);
    sessions.push(session);
    return session;
  };
  let begin = (): void => undefined;
  const begun = new Promise<void>((resolve) => (begin = resolve));
  const context: WatchContext = {
    open,
    signal: stop.signal,
    onConnection: (isThere) => seen.push(isThere ? 'connected' : 'disconnected'),
    onStart: (isThere) => {
      seen.push(isThere ? 'start' : 'start: not there');
      begin();
    },
    onDenied: (denied) => seen.push(`denied ${denied}`),
    ...overrides,
  };
  const end = (async () => {
    for await (const event of watchTree({ path, recursive }, context)) {
      events.push(event);
      seen.push(
        `${event.type} ${event.path}${event.node ? ` ${event.node.data.toString()}` : ''}${event.children ? ` ${event.children.join(',')}` : ''}`,
      );
    }
  })();
  end.catch(() => undefined);
  return {
    events,
    sessions,
    end,
    stop: () => stop.abort(new ZkdError('interrupted', 'stop')),
    /** Waits until this many events were reported, and returns them. */
    told: async (...expected: string[]) => {
      // Reading a large tree takes CPU time, which this test does not limit.
      if (expected.includes('start')) await begun;
      await expect.poll(() => seen.slice().sort(), { timeout: 2000, interval: 5 }).toEqual(expected.slice().sort());
      // Give unexpected additional events time to arrive.
      await settled();
      expect(seen.slice().sort()).toEqual(expected.slice().sort());
      seen.length = 0;
    },
  };
}

const settled = async (): Promise<void> => {
  for (let turn = 0; turn < 50; turn += 1) await new Promise((resolve) => setImmediate(resolve));
};

describe('one node', () => {
  it('is reported each time its data, its children or its existence change', async () => {
    const watch = watching('/app', false);
    await watch.told('start');
    for (const data of ['one', 'two']) {
      server.put('/app', { data });
      await watch.told(`changed /app ${data}`);
    }
    server.put('/app/c');
    await watch.told('children /app a,b,c');
    server.put('/app/a', { data: 'not of this node' });
    await watch.told();
    server.remove('/app/c');
    await watch.told('children /app a,b');
    server.remove('/app');
    await watch.told('deleted /app');
    server.put('/app', { data: 'again' });
    await watch.told('created /app again');
    server.put('/app/d');
    await watch.told('children /app d');
    expect(watch.events[0]).toMatchObject({
      type: 'changed',
      time: expect.stringMatching(/Z$/) as string,
      zxid: expect.stringMatching(/^0x/) as string,
    });
    watch.stop();
    await expect(watch.end).rejects.toMatchObject({ code: 'interrupted' });
    expect(watch.sessions.map(({ state }) => state)).toEqual(['closed']);
  });

  it('that does not exist yet is waited for', async () => {
    const watch = watching('/later', false);
    await watch.told('start: not there');
    server.put('/later', { data: 'x' });
    await watch.told('created /later x');
    watch.stop();
  });

  it('that may not be read is denied', async () => {
    server.put('/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    await expect(watching('/secret', false).end).rejects.toMatchObject({ code: 'denied' });
  });
});

/** Servers from 3.6 on have recursive watches. */
const SERVERS = [{ hasTreeWatches: true }, { hasTreeWatches: false }];

describe.each(SERVERS)('a tree, on a server with %o', ({ hasTreeWatches }) => {
  beforeEach(() => void (server.hasTreeWatches = hasTreeWatches));

  it('is reported node by node, including new nodes', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    server.put('/app/a/deep', { data: 'deeper' });
    await watch.told('changed /app/a/deep deeper');
    server.put('/app/n/m', { data: 'new' });
    await watch.told('created /app/n ', 'created /app/n/m new');
    server.put('/app/n/m', { data: 'newer' });
    await watch.told('changed /app/n/m newer');
    server.remove('/app/a');
    await watch.told('deleted /app/a/deep', 'deleted /app/a');
    server.put('/app/a/deep', { data: 'back' });
    await watch.told('created /app/a ', 'created /app/a/deep back');
    server.put('/app/a/deep', { data: 'and followed' });
    await watch.told('changed /app/a/deep and followed');
    watch.stop();
  });

  it('does not report a node that has become unreadable as deleted', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    const other = await openFakeSession(server);
    await other.setAcl('/app/b', [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }]);
    server.put('/app/b', { data: 'unseen' });
    await watch.told(...(hasTreeWatches ? [] : ['denied /app/b']));
    watch.stop();
  });

  it('is watched without the parts that may not be read', async () => {
    server.put('/app/secret', { data: 'x', acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    const watch = watching('/app', true);
    await watch.told('start', 'denied /app/secret');
    server.put('/app/b', { data: 'seen' });
    await watch.told('changed /app/b seen');
    watch.stop();
  });

  it('reports an unreadable node when it becomes readable, and when it is gone', async () => {
    const acl = [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] as const;
    server.putAll(['/app/left', '/app/opened']);
    for (const name of ['left', 'opened']) {
      server.remove(`/app/${name}`);
      server.put(`/app/${name}`, { data: name, acl });
    }
    const seen: string[] = [];
    const watch = watching('/app', true, { onNoLongerDenied: (path) => seen.push(path) });
    await watch.told('start', 'denied /app/left', 'denied /app/opened');
    server.remove('/app/left');
    await expect.poll(() => seen).toEqual(['/app/left']);
    server.remove('/app/opened');
    server.put('/app/opened', { data: 'for all' });
    await watch.told('created /app/opened for all');
    expect(seen).toEqual(['/app/left', '/app/opened']);
    watch.stop();
  });

  it('reports an unreadable node only once', async () => {
    server.put('/app/secret', { data: 'x', acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    const watch = watching('/app', true);
    await watch.told('start', 'denied /app/secret');
    for (const name of ['n1', 'n2']) {
      server.put(`/app/${name}`, { data: name });
      await watch.told(`created /app/${name} ${name}`);
    }
    watch.stop();
  });

  it('reports a node that was replaced unnoticed as deleted and created', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    server.remove('/app/b');
    server.put('/app/b', { data: 'other' });
    await watch.told('deleted /app/b', 'created /app/b other');
    watch.stop();
  });
});

describe.each(SERVERS)('a lost connection of a server with %o', ({ hasTreeWatches }) => {
  beforeEach(() => void (server.hasTreeWatches = hasTreeWatches));

  it('hides no lasting change: the difference is reported after the reconnect', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    const [session] = watch.sessions;
    if (!session) throw new Error('no session');
    server.disconnect(session);
    server.put('/app/b', { data: 'one' });
    server.put('/app/b', { data: 'two' });
    server.put('/app/c', { data: 'new' });
    server.put('/app/short');
    server.remove('/app/short');
    server.remove('/app/a');
    await watch.told('disconnected');
    server.reconnect(session);
    await watch.told('connected', 'changed /app/b two', 'created /app/c new', 'deleted /app/a/deep', 'deleted /app/a');
    watch.stop();
  });

  it('that outlasts the session leads to a new session', async () => {
    const open = async () => {
      const session = await openFakeSession(server, { servers: [], sessionTimeoutMs: 60 });
      opened.push(session);
      return session;
    };
    const opened: ZooKeeperSession[] = [];
    const watch = watching('/app', false, { open });
    await watch.told('start');
    server.disconnect({ id: opened[0]?.id ?? '' });
    server.put('/app', { data: 'meanwhile' });
    await watch.told('disconnected', 'connected', 'changed /app meanwhile');
    expect(opened).toHaveLength(2);
    watch.stop();
  });
});

it('a lost connection hides no deletion of a node that a tree watch has listed, but not yet read', async () => {
  server.onRequest = ({ method, path, sessionId }) => {
    if (method !== 'get' || path !== '/app/b') return;
    server.onRequest = () => undefined;
    server.disconnect({ id: sessionId });
    server.remove('/app/b');
    server.reconnect({ id: sessionId });
  };
  const watch = watching('/app', true);
  await watch.told('start', 'disconnected', 'connected', 'deleted /app/b');
  watch.stop();
});

describe.each(SERVERS)('a lost session of a server with %o', ({ hasTreeWatches }) => {
  beforeEach(() => void (server.hasTreeWatches = hasTreeWatches));

  it('is recreated, and the difference is reported', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    server.put('/app/b', { data: 'seen' });
    await watch.told('changed /app/b seen');
    const opening = watch.sessions[0];
    server.tree.onEvent = () => undefined;
    server.put('/app/b', { data: 'unseen' });
    server.put('/app/c/d', { data: 'new' });
    server.remove('/app/a');
    server.expire(opening ?? { id: '' });
    await watch.told(
      'disconnected',
      'connected',
      'changed /app/b unseen',
      'created /app/c ',
      'created /app/c/d new',
      'deleted /app/a/deep',
      'deleted /app/a',
    );
    expect(watch.sessions).toHaveLength(2);
    watch.stop();
  });

  it('that cannot be recreated ends the watch with exit code 6', async () => {
    const watch = watching('/app', true);
    await watch.told('start');
    server.unreachable = 'No server answers';
    server.expire(watch.sessions[0] ?? { id: '' });
    await expect(watch.end).rejects.toMatchObject({ code: 'zookeeper-unavailable', message: 'No server answers' });
  });
});

describe('a large tree', () => {
  const leaf = (number: number): string => `/large/n${String(number).padStart(4, '0')}`;
  const last = leaf(4199);
  beforeEach(() => server.putAll(['/large', ...Array.from({ length: 4200 }, (_, number) => leaf(number))]));

  it('is watched before it is read, and changes of nodes that were not read yet are reported', async () => {
    const changed = leaf(4000);
    const deleted = leaf(4001);
    const replaced = leaf(4002);
    let requests = 0;
    const watch = watching('/large', true, {
      onStart: () => {
        requests = server.requests.length;
        server.put(changed, { data: 'at once' });
        server.remove(deleted);
        server.put('/large/new', { data: 'x' });
        server.remove('/large/new');
        server.put('/large/other', { data: 'x' });
        server.remove(replaced);
        server.put(replaced, { data: 'again' });
      },
    });
    await watch.told(
      `changed ${changed} at once`,
      `deleted ${deleted}`,
      'created /large/other x',
      `changed ${replaced} again`,
    );
    expect(requests).toBe(2);
    expect(server.maxInFlight).toBeLessThanOrEqual(64);
    server.put(last, { data: 'end' });
    await watch.told(`changed ${last} end`);
    watch.stop();
    await expect(watch.end).rejects.toMatchObject({ code: 'interrupted' });
    expect(watch.sessions.map(({ state }) => state)).toEqual(['closed']);
  });

  it('is reported as watched only when every node has its own watches', async () => {
    server.hasTreeWatches = false;
    let watched = 0;
    const watch = watching('/large', true, {
      onStart: () => (watched = new Set(server.requests.map(({ method, path }) => `${method} ${path}`)).size),
    });
    await expect.poll(() => watched, { timeout: 5000 }).toBe(1 + 2 * 4201);
    expect(server.maxInFlight).toBeLessThanOrEqual(64);
    server.put(last, { data: 'end' });
    await watch.told(`changed ${last} end`);
    watch.stop();
  });
});
