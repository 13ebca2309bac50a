import { beforeEach, describe, expect, it } from 'vitest';
import type { ContenderKind } from '../../../../src/services/recipes/hold/contender-kind.js';
import type { QueueWait } from '../../../../src/services/recipes/hold/queue-client.js';
import { ZkdError } from '../../../../src/errors.js';
import { curator, kazoo } from '../../../support/contender-names.js';
import { failureOf } from '../../../support/failure-of.js';
import { Contention, isWaiting, LOCK, settled, type LockAttempt } from '../../../support/worlds/fake-contention.js';

let world: Contention;
beforeEach(() => {
  world = new Contention();
});

describe('a free lock', () => {
  it.each([
    ['mutex', { kind: 'mutex' }, /^\/app\/lock\/_c_[0-9a-f-]{36}-lock-0000000000$/],
    ['read', { kind: 'read' }, /^\/app\/lock\/_c_[0-9a-f-]{36}-__READ__0000000000$/],
    ['write', { kind: 'write' }, /^\/app\/lock\/_c_[0-9a-f-]{36}-__WRIT__0000000000$/],
    ['latch', { kind: 'latch' }, /^\/app\/lock\/_c_[0-9a-f-]{36}-latch-0000000000$/],
    ['semaphore', { kind: 'semaphore', permits: 2 }, /^\/app\/lock\/leases\/_c_[0-9a-f-]{36}-lease-0000000000$/],
  ] as const)("is granted at once, with one node that has Curator's name format: %s", async (_, contender, name) => {
    const held = await world.holding({ contender });
    const { session, node } = held;
    expect(node).toMatch(name);
    expect(world.server.text(node)).toBe('me');
    expect(world.server.tree.stat(node)?.ephemeralOwner).toBe(session.id);
    expect(world.contenders).toEqual([node]);
    await held.release();
    expect(world.contenders).toEqual([]);
  });

  it('leaves nothing behind that the servers do not remove', async () => {
    const held = await world.holding({ contender: { kind: 'semaphore', permits: 1 } });
    await held.release();
    for (let level = 0; level < 3; level += 1) world.server.tree.sweep();
    expect(world.server.tree.stat('/app')).toBeNull();
  });
});

describe('a held lock', () => {
  it('passes to the next contender when it is released, and wakes no others', async () => {
    const first = await world.holding();
    const second = await world.request();
    expect(await second.waits).toEqual([first.node]);
    const third = await world.request();
    expect(await third.waits).toHaveLength(2);
    await settled();
    const requestCount = world.server.requests.length;
    await first.release();
    const held = await second.grant;
    expect(await isWaiting(third.grant)).toBe(true);
    // Heartbeats do not count as waking up.
    const seen = world.server.requests
      .slice(requestCount)
      .filter(({ sessionId, method }) => sessionId === third.session.id && method !== 'exists');
    expect(seen).toEqual([]);
    await held.release();
    await third.grant;
  });

  it('is waited for with heartbeats at the rate of a holder by contenders that may be next', async () => {
    await world.holding();
    const { session, waits } = await world.request({}, { sessionTimeoutMs: 600 });
    await waits;
    await settled();
    const requestCount = world.server.requests.length;
    const heartbeats = () =>
      world.server.requests
        .slice(requestCount)
        .filter(({ sessionId, method }) => sessionId === session.id && method === 'exists');
    await expect.poll(() => heartbeats().length).toBeGreaterThan(2);
    // A new connection may be granted a shorter timeout.
    world.server.disconnect(session);
    world.server.reconnect(session, { timeoutMs: 6 });
    await expect.poll(() => heartbeats().length).toBeGreaterThan(30);
  });

  it('is not granted to a waiter when the waiter ahead of it gives up', async () => {
    const first = await world.holding();
    const second = await world.request();
    await second.waits;
    const third = await world.request();
    await third.waits;
    world.server.expire(second.session);
    expect(await isWaiting(third.grant)).toBe(true);
    await first.release();
    await third.grant;
  });

  it('is not waited for beyond the timeout; the error names the holder, and no node is left', async () => {
    const { node } = await world.holding();
    const error = await failureOf((await world.request({ waitMs: 0 })).grant);
    expect(error).toMatchObject({ code: 'timeout', details: { reason: 'held', path: LOCK, holder: node, before: 1 } });
    expect(world.contenders).toEqual([node]);
  });

  it('is waited for until the signal aborts, and no node is left', async () => {
    const { node } = await world.holding();
    const stop = new AbortController();
    const { grant, waits } = await world.request({ signal: stop.signal });
    await waits;
    stop.abort(new ZkdError('interrupted', 'enough'));
    expect(await failureOf(grant)).toMatchObject({ code: 'interrupted' });
    expect(world.contenders).toEqual([node]);
  });

  it('by readers is shared with readers, and granted to a writer only when all have left', async () => {
    const read = { contender: { kind: 'read' } } as const;
    const readers = [await world.holding(read), await world.holding(read)];
    const writer = await world.request({ contender: { kind: 'write' } });
    expect(await writer.waits).toEqual(readers.map(({ node }) => node));
    await readers[1]?.release();
    expect(await isWaiting(writer.grant)).toBe(true);
    await readers[0]?.release();
    await writer.grant;
  });

  it('by a reader names that reader as the holder, even to a reader that waits for a writer', async () => {
    const holder = await world.holding({ contender: { kind: 'read' } });
    const writer = await world.request({ contender: { kind: 'write' } });
    await writer.waits;
    const waits = await new Promise<QueueWait>(
      (resolve) => void world.request({ contender: { kind: 'read' }, onWait: resolve }),
    );
    expect(waits).toEqual({ holder: holder.node, before: [expect.stringContaining('__WRIT__')] });
  });

  it('by a Curator writer that continues as a reader is not granted to the writer behind it', async () => {
    const writer = `${LOCK}/${curator.write(0)}`;
    const reader = `${LOCK}/${curator.read(0)}`;
    world.server.put(writer);
    const next = await world.request({ contender: { kind: 'write' } });
    expect(await next.waits).toEqual([writer]);
    await settled();
    world.server.put(reader);
    world.server.remove(writer);
    expect(await isWaiting(next.grant)).toBe(true);
    world.server.remove(reader);
    await next.grant;
  });
});

describe('a semaphore', () => {
  const contender = { kind: 'semaphore', permits: 2 } as const;

  it('has as many holders as leases, and admits the next one when any of them leaves', async () => {
    const holders = [await world.holding({ contender }), await world.holding({ contender })];
    const third = await world.request({ contender });
    expect([...(await third.waits)].sort()).toEqual(holders.map(({ node }) => node).sort());
    const fourth = await world.request({ contender });
    expect(await isWaiting(fourth.grant)).toBe(true);
    await holders[1]?.release();
    const { node } = await third.grant;
    expect(await isWaiting(fourth.grant)).toBe(true);
    await holders[0]?.release();
    const last = await fourth.grant;
    expect(world.contenders).toEqual([node, last.node].sort());
  });

  it.each([8, 12])('grants all 8 permits if %i contenders arrive at once and do not wait', async (count) => {
    const request = { contender: { kind: 'semaphore', permits: 8 }, waitMs: 0 } as const;
    const all = await Promise.all(Array.from({ length: count }, () => world.request(request)));
    const ends = await Promise.allSettled(all.map(({ grant }) => grant));
    const granted = ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value.node] : []));
    expect(granted).toHaveLength(8);
    expect(world.contenders).toEqual(granted.sort());
  });

  it.each([0, 5])('grants a free permit after %i ms although the first in the queue is stuck', async (waitMs) => {
    world.server.put(`${LOCK}/locks/${curator.mutex(0)}`);
    const holders = [await world.holding({ contender, waitMs }), await world.holding({ contender, waitMs })];
    const error = await failureOf((await world.request({ contender, waitMs })).grant);
    expect(error).toMatchObject({ code: 'timeout', details: { reason: 'held', holder: holders[0]?.node, before: 2 } });
  });

  it('keeps the next free permit for the contender that waits for it', async () => {
    const holders = [await world.holding({ contender }), await world.holding({ contender })];
    const waiter = await world.request({ contender });
    await waiter.waits;
    const [, latecomer] = await Promise.all([holders[0]?.release(), world.request({ contender, waitMs: 0 })]);
    expect(await failureOf(latecomer.grant)).toMatchObject({ details: { reason: 'held' } });
    await waiter.grant;
  });
});

describe('a path with contenders of another recipe', () => {
  it.each([
    ['kazoo-lock', kazoo.lock(3)],
    ['curator-latch', curator.latch(3)],
    ['curator-read-write', curator.read(3)],
    ['curator-semaphore', `leases/${curator.lease(3)}`],
  ])('is rejected without a write, and the error names the recipe: %s', async (recipe, name) => {
    world.server.put(`${LOCK}/${name}`);
    const error = await failureOf((await world.request()).grant);
    expect(error).toMatchObject({
      code: 'conflict',
      details: { reason: 'other-recipe', recipe, holder: `${LOCK}/${name}`, contenders: 1 },
    });
    expect(world.server.requests.some(({ method }) => method === 'create')).toBe(false);
  });

  it.each([
    ['mutex', { kind: 'mutex' }],
    ['semaphore', { kind: 'semaphore', permits: 1 }],
  ] as const)('is left again if they arrive while zkd joins the queue: %s', async (_, contender) => {
    const other = `${LOCK}/${kazoo.lock(3)}`;
    world.server.onRequest = ({ method, path }) => {
      if (method === 'create' && path.endsWith('-')) world.server.put(other);
    };
    expect(await failureOf((await world.request({ contender })).grant)).toMatchObject({
      code: 'conflict',
      details: { holder: other },
    });
    await settled();
    expect(world.contenders).toEqual([other]);
  });

  it('is rejected between two holders of a kazoo semaphore, when only its queue has contenders', async () => {
    const waiter = `${LOCK}-__lock__/${kazoo.lock(3)}`;
    world.server.putAll([LOCK, waiter]);
    expect(await failureOf((await world.request({ waitMs: 0 })).grant)).toMatchObject({
      code: 'conflict',
      details: { recipe: 'kazoo-semaphore', holder: waiter },
    });
  });

  it('is not confused with a kazoo semaphore that nobody waits for any more', async () => {
    world.server.putAll([LOCK, `${LOCK}-__lock__`]);
    await expect((await world.request({ waitMs: 0 })).grant).resolves.toMatchObject({ path: LOCK });
  });

  it('is not confused with a path that has unrelated children', async () => {
    world.server.putAll([`${LOCK}/config`, `${LOCK}/leases`, `${LOCK}/queue-0000000001`]);
    await world.holding();
  });

  const kinds: readonly ContenderKind[] = [
    { kind: 'mutex' },
    { kind: 'write' },
    { kind: 'latch' },
    { kind: 'semaphore', permits: 1 },
  ];
  const pairs = kinds.flatMap((one) => kinds.filter((other) => other !== one).map((other) => [one, other] as const));
  it.each(pairs)(
    'is never held by both recipes, at whatever step the second one arrives: %o, %o',
    async (one, other) => {
      for (let requestIndex = 0; requestIndex < 12; requestIndex += 1) {
        world = new Contention();
        let second: Promise<LockAttempt> | undefined;
        world.server.onRequest = () => {
          if (world.server.requests.length === requestIndex) second = world.request({ contender: other });
        };
        const first = await world.request({ contender: one });
        const ends = [
          await first.grant.then(() => 'held', String),
          await (await second)?.grant.then(() => 'held', String),
        ];
        expect(ends, `after ${requestIndex} requests`).not.toEqual(['held', 'held']);
      }
    },
  );
});
