import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { keepLock, type HeldLock, type HeldLockEvents } from '../../../src/recipes/hold/keep-lock.js';
import { REVOKE_REQUEST } from '../../../src/recipes/inspect/contender.js';
import { computeHoldRules } from '../../../src/recipes/hold/hold-rules.js';
import { currentTimestamp } from '../../../src/runtime/timestamp.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../fakes/fake-session.js';
import { failureOf } from '../../support/failure-of.js';

const NODE = '/lock/_c_1-lock-0000000000';
const TERMS = { sessionMs: 10_000, tickMs: 1000, hasObservers: false, connectedAt: currentTimestamp(), graceMs: 2000 };
const RULES = computeHoldRules(TERMS);

let server: FakeZooKeeper;
let session: ZooKeeperSession;
let holding: HeldLock | undefined;
beforeEach(async () => {
  server = new FakeZooKeeper();
  server.put('/lock');
  session = await openFakeSession(server);
  await session.create(NODE, Buffer.alloc(0), { mode: 'ephemeral' });
  // All clocks but the round trips of the fake.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'hrtime'] });
});
afterEach(() => {
  holding?.stop();
  vi.useRealTimers();
});

const begin = async (events: HeldLockEvents = {}): Promise<HeldLock> =>
  (holding = await keepLock(session, NODE, { ...RULES, connectedAt: session.connectedAt }, events));

/** Time passes, and what is answered meanwhile is answered. */
async function pass(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 100) {
    vi.advanceTimersByTime(100);
    for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}

/** What it has come to; undefined while it holds. */
async function lossOf({ lost }: HeldLock): Promise<string | undefined> {
  return Promise.race([lost, new Promise<undefined>((resolve) => setImmediate(() => resolve(undefined)))]);
}

describe('a holder', () => {
  it('believes it as long as the quorum answers, however long that is', async () => {
    const proofs: number[] = [];
    const held = await begin({ onProof: ({ wallMs }) => proofs.push(wallMs) });
    await pass(60_000);
    expect([held.isHeld(), await lossOf(held)]).toEqual([true, undefined]);
    expect(proofs.length).toBeGreaterThanOrEqual(59);
  });

  it('proves it by writes only: reads are answered by who is cut off, too', async () => {
    await begin();
    const asked = server.requests.length;
    await pass(5000);
    expect(new Set(server.requests.slice(asked).map(({ method }) => method))).toEqual(new Set(['create']));
  });

  it('gives up a grace before the deadline, counted from when the last answered proof was sent', async () => {
    const held = await begin();
    await pass(3000);
    const sentAt = held.proof.wallMs;
    server.disconnect(session);
    while ((await lossOf(held)) === undefined) await pass(100);
    expect(await held.lost).toBe('unproven');
    expect(Date.now() - sentAt).toBe(RULES.validMs - RULES.graceMs);
    expect(held.isHeld()).toBe(false);
  });

  it('does not believe again in what it has given up', async () => {
    const held = await begin();
    server.disconnect(session);
    await pass(7000);
    server.reconnect(session);
    await pass(3000);
    expect([await lossOf(held), held.isHeld()]).toEqual(['unproven', false]);
  });

  it('is proven again before it begins where the first proof took too long', async () => {
    server.disconnect(session);
    const beginning = begin();
    await pass(RULES.validMs);
    server.reconnect(session);
    const held = await beginning;
    expect(held.isHeld()).toBe(true);
    await pass(5000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('is lost as soon as it says so, whatever proof comes then', async () => {
    const held = await begin();
    vi.setSystemTime(Date.now() + RULES.validMs);
    expect(held.isHeld()).toBe(false);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('gives up at once where the machine has slept', async () => {
    const held = await begin();
    vi.setSystemTime(Date.now() + 3_600_000);
    expect(held.isHeld()).toBe(false);
    await pass(100);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('does not count on the first proofs after it was stopped: the leader may not have heard of them yet', async () => {
    const held = await begin();
    await pass(1000);
    const before = held.proof;
    // Nothing of it runs, its timers neither.
    vi.setSystemTime(Date.now() + 2500);
    await pass(2000);
    expect(held.proof).toEqual(before);
    await pass(1100);
    expect(Date.now() - held.proof.wallMs).toBeLessThan(1000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('counts on the first proof after a lost connection: the leader was asked for the session', async () => {
    const held = await begin();
    server.disconnect(session);
    await pass(4500);
    server.reconnect(session);
    await pass(600);
    expect(Date.now() - held.proof.wallMs).toBeLessThan(1000);
  });

  it('has gained nothing where the clock is set back', async () => {
    const held = await begin();
    server.disconnect(session);
    vi.setSystemTime(Date.now() - 3_600_000);
    await pass(6000);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('is told once for each time that the proofs stay away', async () => {
    const onSuspend = vi.fn();
    await begin({ onSuspend });
    for (const times of [1, 2]) {
      server.disconnect(session);
      await pass(4000);
      expect(onSuspend).toHaveBeenCalledTimes(times);
      server.reconnect(session);
      await pass(3000);
    }
  });

  it('takes no refusal for a proof that a server can give alone, as one that checks access before it asks the leader', async () => {
    const held = await begin();
    const { proof } = held;
    for (let count = 0; count < 10; count += 1) server.failNext('create', 'no-auth');
    await pass(RULES.validMs);
    expect([await lossOf(held), held.proof]).toEqual(['unproven', proof]);
  });

  it('needs nothing but its own node: all else may be closed to it', async () => {
    server.put('/zkd', { acl: [{ scheme: 'digest', id: 'somebody:else', permissions: ['read'] }] });
    const held = await begin();
    await pass(20_000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('goes by the shorter time that another connection was granted, and has its watchdog do so', async () => {
    const onProof = vi.fn<NonNullable<HeldLockEvents['onProof']>>();
    const held = await begin({ onProof });
    await pass(2000);
    server.disconnect(session);
    await pass(1000);
    server.reconnect(session, { timeoutMs: 5000 });
    const grantedAt = Date.now();
    await pass(100);
    const now = computeHoldRules({ ...TERMS, sessionMs: 5000, connectedAt: session.connectedAt, graceMs: undefined });
    expect([held.rules, onProof.mock.lastCall?.[1]]).toEqual([now, now]);
    server.disconnect(session);
    while ((await lossOf(held)) === undefined) await pass(100);
    expect(Date.now() - grantedAt).toBeLessThan(now.validMs);
  });

  it('asks after each connection by which tick the servers count, and goes by that', async () => {
    const readTicks = vi.fn(async () => ({ tickMs: 2000, hasObservers: true }));
    const held = await begin({ readTicks });
    await pass(1000);
    expect(readTicks).not.toHaveBeenCalled();
    server.disconnect(session);
    server.reconnect(session);
    await pass(200);
    expect(held.rules).toEqual(
      computeHoldRules({ ...TERMS, tickMs: 2000, hasObservers: true, connectedAt: session.connectedAt }),
    );
    await pass(10_000);
    expect([await lossOf(held), readTicks.mock.calls.length]).toEqual([undefined, 1]);
  });

  it('outlives a reconnect that took longer than the new time lasts', async () => {
    const held = await begin();
    server.disconnect(session);
    await pass(5500);
    server.reconnect(session, { timeoutMs: 5000 });
    await pass(10_000);
    expect(await lossOf(held)).toBeUndefined();
  });
});

describe('the end of a hold', () => {
  it('is known at once where the session has expired', async () => {
    const held = await begin();
    server.expire(session);
    await pass(100);
    expect(await lossOf(held)).toBe('expired');
  });

  it('is known at once where somebody removes the node', async () => {
    const held = await begin();
    server.remove(NODE);
    await pass(100);
    expect(await lossOf(held)).toBe('removed');
  });

  it('is known before it begins where the node is gone by then', async () => {
    server.remove(NODE);
    expect(await failureOf(begin())).toMatchObject({ code: 'lost', details: { reason: 'removed', node: NODE } });
  });

  it('is none where somebody asks for it, until the holder lets go', async () => {
    const held = await begin();
    let isAsked = false;
    void held.revoked.then(() => (isAsked = true));
    server.put(NODE, { data: 'just a word' });
    await pass(100);
    expect(isAsked).toBe(false);
    server.put(NODE, { data: REVOKE_REQUEST });
    await pass(100);
    expect([isAsked, await lossOf(held)]).toEqual([true, undefined]);
  });

  it('asked for before the holder looked is heard as well', async () => {
    server.put(NODE, { data: REVOKE_REQUEST });
    await (
      await begin()
    ).revoked;
  });

  it('by itself leaves nothing running', async () => {
    (await begin()).stop();
    const asked = server.requests.length;
    await pass(5000);
    expect([server.requests.length - asked, vi.getTimerCount()]).toEqual([0, 0]);
  });
});
