import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { Timestamp } from '../../../src/runtime/timestamp.js';
import type { EndReason } from '../../../src/zookeeper/client.js';
import { NpmClient } from '../../../src/zookeeper/npm-client/client.js';
import type { NativeClient, NativeRequests } from '../../../src/zookeeper/npm-client/library.js';
import { ProtocolSession } from '../../../src/zookeeper/npm-client/protocol-session.js';
import type { Watch } from '../../../src/zookeeper/port.js';
import { RequestLimit } from '../../../src/zookeeper/session/request-limit.js';
import { SessionConnection, type Reopen } from '../../../src/zookeeper/session/session-connection.js';
import { Session } from '../../../src/zookeeper/session/session.js';
import { failureOf } from '../../support/failure-of.js';

type Answer = (
  done: (code: number, text: string, ...rest: unknown[]) => void,
  ...args: readonly unknown[]
) => number | undefined;

const STAT = {
  czxid: 1,
  mzxid: 1,
  pzxid: 1,
  ctime: new Date(0),
  mtime: new Date(0),
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: '0',
  dataLength: 0,
  numChildren: 0,
};

/** A fake of the client library with scripted replies. Each request gets the next one, asynchronously. */
class ScriptedClient extends EventEmitter implements NativeClient {
  readonly asked: string[] = [];
  readonly answers: Answer[] = [];
  isInCallback = false;
  closedInCallback: boolean | undefined;
  readonly native: NativeRequests;
  /** The library's state, which is 3 while connected. */
  readonly state = { client_id: 'abc', client_password: 'def', timeout: 4000, state: 3 };
  readonly #unanswered = new Set<(code: number, text: string) => void>();
  isClosed = false;

  constructor(timeout = 4000) {
    super();
    this.state.timeout = timeout;
    this.native = new Proxy(this.state, {
      get: (target, name) => {
        if (typeof name === 'symbol' || name in target) return target[name as keyof typeof target];
        return (...args: unknown[]) => this.#take(name, args);
      },
    }) as unknown as NativeRequests;
  }

  init(): void {
    throw new Error('a second init aborts the process');
  }

  close(): void {
    this.closedInCallback ??= this.isInCallback;
    this.isClosed = true;
    this.state.state = 0;
    for (const done of this.#unanswered) done(-116, 'closing');
    this.#unanswered.clear();
  }

  /** Replies to the next request with a code and its response. */
  next(code: number, ...rest: unknown[]): this {
    this.answers.push((done) => {
      done(code, 'text', ...rest);
      return 0;
    });
    return this;
  }

  #take(name: string, args: unknown[]): number {
    this.asked.push(name);
    const answer = this.answers.shift();
    const done = args.at(-1) as (...given: unknown[]) => void;
    if (!answer) {
      this.#unanswered.add(done);
      return 0;
    }
    let errorCode: number | undefined;
    setImmediate(() => {
      this.isInCallback = true;
      if (errorCode === undefined) answer((...given) => done(...given), ...args);
      this.isInCallback = false;
    });
    if (answer.length === 0) {
      errorCode = answer(() => undefined) ?? 0;
      if (errorCode === 0) this.#unanswered.add(done);
      return errorCode;
    }
    return 0;
  }
}

interface Scripted {
  readonly client: ScriptedClient;
  readonly session: Session;
  readonly connection: SessionConnection;
  /** The clients that resume the session after each loss, in order. Without one, it stays disconnected. */
  readonly next: (ScriptedClient | EndReason)[];
  /** The session timeouts that were requested on reconnects. */
  readonly asked: readonly number[];
}

function scripted(timeoutMs = 1000): Scripted {
  const client = new ScriptedClient();
  const next: (ScriptedClient | EndReason)[] = [];
  const asked: number[] = [];
  const reopen: Reopen = async ({ resumeToken, timeoutMs: sessionMs }) => {
    expect(resumeToken).toMatchObject({ id: 'abc', password: Buffer.from('def') });
    asked.push(sessionMs);
    const found = next.shift();
    if (found === undefined) return new Promise(() => undefined);
    return typeof found === 'string' ? found : new NpmClient(found, at(asked.length), protocol);
  };
  const protocol = new ProtocolSession({ servers: [] });
  const connection = new SessionConnection(new NpmClient(client, at(0), protocol), reopen);
  const session = new Session(connection, {
    openWithoutChroot: () => expect.unreachable(),
    timeoutMs,
    chroot: null,
    hasCredentials: false,
    isSuperUser: false,
    limit: new RequestLimit(async () => false),
  });
  return { client, session, connection, next, asked };
}

const at = (ms: number): Timestamp => ({ monotonicMs: ms, wallMs: ms });

const none = Buffer.alloc(0);

describe('requests over the client of the npm package', () => {
  it('are retried without a lookup if the server did not execute them', async () => {
    const { client, session } = scripted();
    client.next(-127).next(-118).next(0, '/a');
    expect(await session.create('/a', none)).toBe('/a');
    expect(client.asked).toEqual(['a_create', 'a_create', 'a_create']);
  });

  it('are looked up after a sync if the reply was lost', async () => {
    const { client, session } = scripted();
    client.next(-4).next(0).next(0, STAT, none);
    expect(await session.create('/a', none)).toBe('/a');
    expect(client.asked).toEqual(['a_create', 'a_sync', 'a_get']);
  });

  it('are retried if they were not applied', async () => {
    const { client, session } = scripted();
    client.next(-4).next(0).next(-101).next(0, '/a');
    expect(await session.create('/a', none)).toBe('/a');
    expect(client.asked).toEqual(['a_create', 'a_sync', 'a_get', 'a_create']);
  });

  it('treat a missing node as success only when they retry a lost delete', async () => {
    const { client, session } = scripted();
    client.next(-7).next(-101).next(-101);
    await session.delete('/a');
    expect((await failureOf(session.delete('/a'))).details).toMatchObject({ reason: 'no-node' });
  });

  it('fail with the reason that the library reports afterwards, and with an unknown outcome for a write', async () => {
    const { client, session } = scripted();
    client.next(0, STAT, none);
    const watching = await session.watchNode('/a');
    client.answers.push((done) => {
      done(-116, 'closing');
      client.emit('close', client, -112);
      return 0;
    });
    const error = await failureOf(session.set('/a', none));
    expect(error).toMatchObject({
      code: 'zookeeper-unavailable',
      details: { reason: 'session-expired', outcome: 'unknown' },
    });
    expect(session.state).toBe('expired');
    expect((await failureOf(watching.watch.next())).details['reason']).toBe('session-expired');
    expect((await failureOf(session.get('/a'))).details['reason']).toBe('session-expired');
    expect(client.asked).toEqual(['aw_get', 'a_set']);
  });

  it('time out if there is no reply', async () => {
    const { session } = scripted(50);
    expect((await failureOf(session.get('/a'))).details['reason']).toBe('timeout');
    expect((await failureOf(session.set('/a', none))).details).toMatchObject({ reason: 'timeout', outcome: 'unknown' });
  });

  it('are not sent while there is no connection, and are reported as not applied', async () => {
    const { client, session } = scripted(50);
    client.emit('connecting', client);
    const error = await failureOf(session.set('/a', none));
    expect(error.details).toMatchObject({ reason: 'connection-lost', outcome: 'not-applied' });
    expect(client.asked).toEqual([]);
  });

  it('never close the library from inside one of its callbacks', async () => {
    const { client, session } = scripted();
    client.next(0, STAT, none);
    await session.get('/a').then(() => session.close());
    expect(client.closedInCallback).toBe(false);
    expect(client.asked).toEqual(['a_get']);
  });

  it('use a new client for the same session after a loss, once it has caught up', async () => {
    const { client, session, connection, next } = scripted();
    const other = new ScriptedClient().next(0).next(0, STAT).next(-127).next(0).next(0, STAT, none);
    next.push(other);
    connection.addCredential('digest', 'alice:wonder');
    const reading = session.get('/a');
    await nextTurn();
    client.emit('connecting', client);
    expect(client.isClosed).toBe(false);
    expect(session.state).toBe('disconnected');
    expect((await reading).stat.version).toBe(0);
    expect(other.asked).toEqual(['add_auth', 'a_exists', 'a_sync', 'a_sync', 'a_get']);
    // Closing a connected client would end the session.
    expect(other.isClosed).toBe(false);
    expect([client.isClosed, client.closedInCallback, session.state, session.id]).toEqual([
      true,
      false,
      'connected',
      '0xabc',
    ]);
  });

  it('immediately close a client that could not send', async () => {
    const { client, session, next } = scripted();
    const other = new ScriptedClient().next(0).next(0);
    next.push(other);
    client.answers.push(() => {
      client.state.state = 999;
      return 0;
    });
    const deleting = session.delete('/a');
    await Promise.resolve();
    expect(client.isClosed).toBe(true);
    await deleting;
    expect([client.asked, other.asked]).toEqual([['a_delete_'], ['a_sync', 'a_delete_']]);
  });

  it('fail if the session expired before a new client connected', async () => {
    const { client, session, next } = scripted();
    next.push('session-expired');
    const failing = failureOf(session.set('/a', none));
    await nextTurn();
    client.emit('connecting', client);
    expect((await failing).details).toMatchObject({ reason: 'session-expired', outcome: 'unknown' });
    expect(session.state).toBe('expired');
  });

  it('track the session timeout of each connection, and never rely on more than was granted before', async () => {
    const { client, session, next, asked } = scripted();
    const seen = [[session.timeoutMs, session.connectedAt.wallMs]];
    let lost = client;
    for (const granted of [2000, 3000]) {
      const other = new ScriptedClient(granted);
      next.push(other);
      lost.emit('connecting', lost);
      while (session.state !== 'connected') await nextTurn();
      seen.push([session.timeoutMs, session.connectedAt.wallMs]);
      lost = other;
    }
    expect(seen).toEqual([
      [4000, 0],
      [2000, 1],
      [2000, 2],
    ]);
    expect(asked).toEqual([4000, 2000]);
  });

  it('set their watches again on a new client, and fire those whose node has changed', async () => {
    const { client, session, next } = scripted();
    client.next(0, STAT, none).next(0, ['x'], STAT).next(-101).next(-101);
    const changed = await session.watchNode('/changed');
    const same = await session.watchChildren('/same');
    const absent = await session.watchNode('/absent');
    const other = new ScriptedClient()
      .next(0)
      .next(0, { ...STAT, mzxid: 7 })
      .next(-101)
      .next(0, ['x'], { ...STAT, mzxid: 7 });
    next.push(other);
    client.emit('connecting', client);
    const signals = async ({ watch }: { readonly watch: Watch }) => [await watch.next(), await watch.next()];
    for (const one of [changed, same, absent]) expect(await signals(one)).toEqual(['disconnected', 'connected']);
    expect(await changed.watch.next()).toBe('fired');
    expect(other.asked).toEqual(['a_sync', 'aw_exists', 'aw_exists', 'aw_get_children2']);
    const last = new ScriptedClient();
    next.push(last);
    other.emit('connecting', other);
    for (const one of [same, absent]) expect(await signals(one)).toEqual(['disconnected', 'connected']);
    expect(last.asked).toEqual(['a_sync', 'aw_exists', 'aw_get_children2']);
  });

  it('do not reveal their content if the library itself rejects them', async () => {
    const { client, session } = scripted();
    client.answers.push(() => -8);
    const error = await failureOf(session.set('/a', Buffer.from('secret')));
    expect(error.details['reason']).toBe('invalid-path');
    expect(`${error.message}${JSON.stringify(error.details)}`).not.toContain('secret');
  });
});
