import { beforeEach, describe, expect, it } from 'vitest';
import type { ContenderKind } from '../../../../src/services/recipes/hold/contender-kind.js';
import { ZkdError } from '../../../../src/errors.js';
import { failureOf } from '../../../support/failure-of.js';
import { Contention, isWaiting, LOCK, settled } from '../../../support/worlds/fake-contention.js';

let world: Contention;
beforeEach(() => {
  world = new Contention();
});

const kinds: readonly (readonly [string, ContenderKind])[] = [
  ['mutex', { kind: 'mutex' }],
  ['semaphore', { kind: 'semaphore', permits: 1 }],
];

describe('after a brief loss of the connection, a contender', () => {
  it.each(kinds)('queues only once if the reply to the create is lost: %s', async (_, contender) => {
    world.server.put(`${LOCK}/leases`);
    world.server.put(`${LOCK}/locks`);
    world.server.failNext('create', 'connection-lost', { applied: true });
    const held = await world.holding({ contender });
    expect(world.contenders).toEqual([held.node]);
    await held.release();
    expect(world.contenders).toEqual([]);
  });

  it('queues again if the create was not executed', async () => {
    world.server.failNext('create', 'connection-lost');
    const { node } = await world.holding();
    expect(world.contenders).toEqual([node]);
  });

  it.each(
    kinds.flatMap(([name, kind]) =>
      (['children', 'create', 'watchNode', 'delete'] as const).map((method) => [method, name, kind] as const),
    ),
  )('keeps waiting, and leaves no stale node: %s of a %s', async (method, _, contender) => {
    const first = await world.holding({ contender });
    world.server.failNext(method, 'connection-lost');
    const second = await world.request({ contender });
    expect(await isWaiting(second.grant)).toBe(true);
    await first.release().catch(() => first.release());
    const { node } = await second.grant;
    expect(world.contenders).toEqual([node]);
  });

  it('keeps the lease that it has just got, and leaves no node that blocks others', async () => {
    world.server.failNext('delete', 'connection-lost');
    const { node } = await world.holding({ contender: { kind: 'semaphore', permits: 2 } });
    expect(world.contenders).toEqual([node]);
  });

  it('keeps the lock that it got meanwhile', async () => {
    const first = await world.holding();
    const second = await world.request();
    await second.waits;
    await settled();
    world.server.disconnect(second.session);
    await first.release();
    expect(await isWaiting(second.grant)).toBe(true);
    world.server.reconnect(second.session);
    await second.grant;
  });
});

describe('a connection that does not come back', () => {
  it('is not waited for longer than the lock', async () => {
    const { session, grant } = await world.request({ waitMs: 30 }, { timeoutMs: 10 });
    world.server.disconnect(session);
    expect(await failureOf(grant)).toMatchObject({
      code: 'zookeeper-unavailable',
      details: { reason: 'connection-lost' },
    });
  });
});

describe('an expired session', () => {
  it('ends the wait for the lock', async () => {
    await world.holding();
    const { session, grant, waits } = await world.request();
    await waits;
    world.server.expire(session);
    expect(await failureOf(grant)).toMatchObject({
      code: 'zookeeper-unavailable',
      details: { reason: 'session-expired' },
    });
    expect(world.contenders).toHaveLength(1);
  });

  it('needs no release', async () => {
    const held = await world.holding();
    world.server.expire(held.session);
    await held.release();
  });
});

describe('a contender whose node another client removes', () => {
  it('is lost, and not granted the lock, when the contenders ahead change', async () => {
    const first = await world.holding();
    const second = await world.request();
    await second.waits;
    const third = await world.request();
    await third.waits;
    await settled();
    const [, own = '', last = ''] = world.contenders.slice().sort((a, b) => (a.slice(-10) < b.slice(-10) ? -1 : 1));
    world.server.remove(last);
    world.server.remove(own);
    expect(await failureOf(third.grant)).toMatchObject({ code: 'lost', details: { reason: 'removed', node: last } });
    await first.release();
  });

  it('rejoins the queue at the end if it is a candidate for leadership', async () => {
    const contender: ContenderKind = { kind: 'latch' };
    const first = await world.holding({ contender });
    const second = await world.request({ contender });
    await second.waits;
    const third = await world.request({ contender });
    await third.waits;
    await settled();
    const own = world.contenders.find((path) => path.endsWith('1')) ?? '';
    const last = world.contenders.find((path) => path.endsWith('2')) ?? '';
    world.server.remove(last);
    world.server.remove(own);
    expect(await isWaiting(third.grant)).toBe(true);
    await first.release();
    const next = await Promise.race([second.grant, third.grant]);
    await settled();
    // One leads, and the other one waits behind it.
    expect(world.contenders).toHaveLength(2);
    expect(world.contenders).toContain(next.node);
    expect([await isWaiting(second.grant), await isWaiting(third.grant)].filter(Boolean)).toHaveLength(1);
  });
});

describe('an aborted contender', () => {
  it.each([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10])(
    'leaves no node behind, even one that is being created: after %i requests',
    async (requestIndex) => {
      const stop = new AbortController();
      world.server.onRequest = () => {
        if (world.server.requests.length === requestIndex) stop.abort(new ZkdError('interrupted', 'enough'));
      };
      const { grant } = await world.request({ signal: stop.signal, contender: { kind: 'semaphore', permits: 1 } });
      const held = await grant.catch(() => undefined);
      await settled();
      expect(world.contenders).toEqual(held ? [held.node] : []);
    },
  );
});
