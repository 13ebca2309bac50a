import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { keepLock, type HeldLock, type HeldLockEvents } from '../../../../src/services/recipes/hold/keep-lock.js';
import { REVOKE_REQUEST } from '../../../../src/services/recipes/inspect/contender.js';
import { computeHoldRules } from '../../../../src/services/recipes/hold/hold-rules.js';
import { currentTimestamp } from '../../../../src/runtime/timestamp.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';

const NODE = '/lock/_c_1-lock-0000000000';
const TIMING = { sessionMs: 10_000, tickMs: 1000, hasObservers: false, connectedAt: currentTimestamp(), graceMs: 2000 };
const RULES = computeHoldRules(TIMING);

let server: FakeZooKeeper;
let session: ZooKeeperSession;
let holding: HeldLock | undefined;
beforeEach(async () => {
  server = new FakeZooKeeper();
  server.put('/lock');
  session = await openFakeSession(server);
  await session.create(NODE, Buffer.alloc(0), { mode: 'ephemeral' });
  // Fake all clocks, but not the round trips of the fake server.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'hrtime'] });
});
afterEach(() => {
  holding?.stop();
  vi.useRealTimers();
});

const start = async (events: HeldLockEvents = {}): Promise<HeldLock> =>
  (holding = await keepLock(session, NODE, { ...RULES, connectedAt: session.connectedAt }, events));

/** Advances the time, and lets the responses arrive meanwhile. */
async function advanceTime(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 100) {
    vi.advanceTimersByTime(100);
    for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Returns the reason of the loss, or undefined while the lock is held. */
async function lossOf({ lost }: HeldLock): Promise<string | undefined> {
  return Promise.race([lost, new Promise<undefined>((resolve) => setImmediate(() => resolve(undefined)))]);
}

describe('a holder', () => {
  it('keeps the lock as long as the quorum responds', async () => {
    const proofs: number[] = [];
    const held = await start({ onProof: ({ wallMs }) => proofs.push(wallMs) });
    await advanceTime(60_000);
    expect([held.isHeld(), await lossOf(held)]).toEqual([true, undefined]);
    expect(proofs.length).toBeGreaterThanOrEqual(59);
  });

  it('uses only writes as proofs, because a partitioned server also serves reads', async () => {
    await start();
    const asked = server.requests.length;
    await advanceTime(5000);
    expect(new Set(server.requests.slice(asked).map(({ method }) => method))).toEqual(new Set(['create']));
  });

  it('gives up one grace period before the deadline, counted from when the last successful proof was sent', async () => {
    const held = await start();
    await advanceTime(3000);
    const sentAt = held.proof.wallMs;
    server.disconnect(session);
    while ((await lossOf(held)) === undefined) await advanceTime(100);
    expect(await held.lost).toBe('unproven');
    expect(Date.now() - sentAt).toBe(RULES.validMs - RULES.graceMs);
    expect(held.isHeld()).toBe(false);
  });

  it('leaves a silent server halfway to the grace period', async () => {
    const leave = vi.spyOn(session, 'leaveServer');
    const held = await start();
    await advanceTime(10_000);
    vi.spyOn(session, 'create').mockReturnValue(new Promise(() => undefined));
    await advanceTime(2900);
    expect(leave).not.toHaveBeenCalled();
    await advanceTime(200);
    expect(leave).toHaveBeenCalled();
    expect(held.isHeld()).toBe(true);
  });

  it('stays with a server that confirms every proof late', async () => {
    const leave = vi.spyOn(session, 'leaveServer');
    const create = session.create.bind(session);
    const held = await start();
    let delayMs = 0;
    vi.spyOn(session, 'create').mockImplementation(async (...args) => {
      delayMs = Math.min(delayMs + 1000, RULES.leaveAfterMs + 1000);
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      return create(...args);
    });
    await advanceTime(20_000);
    expect(leave).not.toHaveBeenCalled();
    expect(held.isHeld()).toBe(true);
  });

  it('does not regain a lock that it has given up', async () => {
    const held = await start();
    server.disconnect(session);
    await advanceTime(7000);
    server.reconnect(session);
    await advanceTime(3000);
    expect([await lossOf(held), held.isHeld()]).toEqual(['unproven', false]);
  });

  it('sends another proof before it starts if the first one took too long', async () => {
    server.disconnect(session);
    const beginning = start();
    await advanceTime(RULES.validMs);
    server.reconnect(session);
    const held = await beginning;
    expect(held.isHeld()).toBe(true);
    await advanceTime(5000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('stays lost once it has reported the loss, even if a proof succeeds later', async () => {
    const held = await start();
    vi.setSystemTime(Date.now() + RULES.validMs);
    expect(held.isHeld()).toBe(false);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('gives up at once after the machine was suspended', async () => {
    const held = await start();
    vi.setSystemTime(Date.now() + 3_600_000);
    expect(held.isHeld()).toBe(false);
    await advanceTime(100);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('does not count the first proofs after it was stopped, because the leader may not have received them yet', async () => {
    const held = await start();
    await advanceTime(1000);
    const before = held.proof;
    // While the process is stopped, its timers do not run either.
    vi.setSystemTime(Date.now() + 2500);
    await advanceTime(2000);
    expect(held.proof).toEqual(before);
    await advanceTime(1100);
    expect(Date.now() - held.proof.wallMs).toBeLessThan(1000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('counts the first proof after a reconnect, because the leader has just validated the session', async () => {
    const held = await start();
    server.disconnect(session);
    await advanceTime(4500);
    server.reconnect(session);
    await advanceTime(600);
    expect(Date.now() - held.proof.wallMs).toBeLessThan(1000);
  });

  it('gains no time if the clock is set back', async () => {
    const held = await start();
    server.disconnect(session);
    vi.setSystemTime(Date.now() - 3_600_000);
    await advanceTime(6000);
    expect(await lossOf(held)).toBe('unproven');
  });

  it('is notified once each time that the proofs fall behind', async () => {
    const onSuspend = vi.fn();
    await start({ onSuspend });
    for (const times of [1, 2]) {
      server.disconnect(session);
      await advanceTime(4000);
      expect(onSuspend).toHaveBeenCalledTimes(times);
      server.reconnect(session);
      await advanceTime(3000);
    }
  });

  it('does not accept as a proof an error that a server can return without the leader', async () => {
    const held = await start();
    const { proof } = held;
    for (let count = 0; count < 10; count += 1) server.failNext('create', 'no-auth');
    await advanceTime(RULES.validMs);
    expect([await lossOf(held), held.proof]).toEqual(['unproven', proof]);
  });

  it('needs permissions only for its own node', async () => {
    server.put('/zkd', { acl: [{ scheme: 'digest', id: 'somebody:else', permissions: ['read'] }] });
    const held = await start();
    await advanceTime(20_000);
    expect(await lossOf(held)).toBeUndefined();
  });

  it('uses the shorter timeout of a new connection, and passes it to its watchdog', async () => {
    const onProof = vi.fn<NonNullable<HeldLockEvents['onProof']>>();
    const held = await start({ onProof });
    await advanceTime(2000);
    server.disconnect(session);
    await advanceTime(1000);
    server.reconnect(session, { timeoutMs: 5000 });
    const grantedAt = Date.now();
    await advanceTime(100);
    const now = computeHoldRules({ ...TIMING, sessionMs: 5000, connectedAt: session.connectedAt, graceMs: undefined });
    expect([held.rules, onProof.mock.lastCall?.[1]]).toEqual([now, now]);
    server.disconnect(session);
    while ((await lossOf(held)) === undefined) await advanceTime(100);
    expect(Date.now() - grantedAt).toBeLessThan(now.validMs);
  });

  it('reads the tick time of the servers after each reconnect, and uses it', async () => {
    const readTicks = vi.fn(async () => ({ tickMs: 2000, hasObservers: true }));
    const held = await start({ readTicks });
    await advanceTime(1000);
    expect(readTicks).not.toHaveBeenCalled();
    server.disconnect(session);
    server.reconnect(session);
    await advanceTime(200);
    expect(held.rules).toEqual(
      computeHoldRules({ ...TIMING, tickMs: 2000, hasObservers: true, connectedAt: session.connectedAt }),
    );
    await advanceTime(10_000);
    expect([await lossOf(held), readTicks.mock.calls.length]).toEqual([undefined, 1]);
  });

  it('shortens its deadline if the ensemble has gained observers at a reconnect', async () => {
    const held = await start({ readTicks: async () => ({ tickMs: TIMING.tickMs, hasObservers: true }) });
    server.disconnect(session);
    server.reconnect(session);
    await advanceTime(200);
    expect(held.rules.validMs).toBeLessThan(RULES.validMs);
  });

  it('survives a reconnect that took longer than the new timeout', async () => {
    const held = await start();
    server.disconnect(session);
    await advanceTime(5500);
    server.reconnect(session, { timeoutMs: 5000 });
    await advanceTime(10_000);
    expect(await lossOf(held)).toBeUndefined();
  });
});

describe('a held lock', () => {
  it('is lost at once if the session has expired', async () => {
    const held = await start();
    server.expire(session);
    await advanceTime(100);
    expect(await lossOf(held)).toBe('expired');
  });

  it('is lost at once if another client removes the node', async () => {
    const held = await start();
    server.remove(NODE);
    await advanceTime(100);
    expect(await lossOf(held)).toBe('removed');
  });

  it('is lost before the start if the node is already gone', async () => {
    server.remove(NODE);
    expect(await failureOf(start())).toMatchObject({ code: 'lost', details: { reason: 'removed', node: NODE } });
  });

  it('stays held after a revoke request, until the holder releases it', async () => {
    const held = await start();
    let isAsked = false;
    void held.revoked.then(() => (isAsked = true));
    server.put(NODE, { data: 'just a word' });
    await advanceTime(100);
    expect(isAsked).toBe(false);
    server.put(NODE, { data: REVOKE_REQUEST });
    await advanceTime(100);
    expect([isAsked, await lossOf(held)]).toEqual([true, undefined]);
  });

  it('notices a revoke request that was written before its first read', async () => {
    server.put(NODE, { data: REVOKE_REQUEST });
    await (
      await start()
    ).revoked;
  });

  it('leaves nothing running after it is stopped', async () => {
    (await start()).stop();
    const asked = server.requests.length;
    await advanceTime(5000);
    expect([server.requests.length - asked, vi.getTimerCount()]).toEqual([0, 0]);
  });
});
