import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import {
  awaitMinimumHold,
  startMinimumHold,
  type MinimumHoldWait,
} from '../../../../src/services/recipes/hold/minimum-hold.js';
import { MINIMUM_HOLD_NODE } from '../../../../src/services/recipes/inspect/minimum-hold-node.js';
import { blockersOf } from '../../../../src/services/recipes/hold/contender-kind.js';
import { groupByFamily } from '../../../../src/services/recipes/inspect/layouts.js';
import { declareSelf } from '../../../../src/servers/sessions/index.js';
import { curator } from '../../../support/contender-names.js';
import { Contention, LOCK } from '../../../support/worlds/fake-contention.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useQuickTime();

const NODE = `${LOCK}/${MINIMUM_HOLD_NODE}`;
const MINUTE_MS = 60_000;
/** An allowance for one additional poll. */
const SLACK_MS = 1500;

let world: Contention;
/** Starts a minimum hold. Each test calls this itself, because the clock can advance between a hook and its test. */
function holdForAMinute(): void {
  world = new Contention();
  world.server.put(NODE, { data: declareSelf({}, { atLeastMs: MINUTE_MS }) });
}

/** Acquires the lock, waits for the end of the minimum hold, and returns how long that took. */
async function acquireAndWait(overrides: Partial<MinimumHoldWait> = {}) {
  const acquired = await world.holding();
  const startedAt = performance.now();
  const signal = new AbortController().signal;
  const done = awaitMinimumHold(acquired.session, {
    acquired,
    signal,
    queuedAt: startedAt,
    waitUntil: null,
    onWait: () => undefined,
    ...overrides,
  });
  const tookMs = done.then(() => performance.now() - startedAt);
  tookMs.catch(() => undefined);
  return { acquired, tookMs };
}

describe('a contender for a lock with a minimum hold', () => {
  it('waits until it expires by the clock of the servers, and removes it', async () => {
    holdForAMinute();
    const { acquired, tookMs } = await acquireAndWait();
    expect(await tookMs).toBeGreaterThan(MINUTE_MS - SLACK_MS);
    expect(await tookMs).toBeLessThan(MINUTE_MS + SLACK_MS);
    expect(world.server.text(NODE)).toBeUndefined();
    expect(world.contenders).toEqual([acquired.node]);
  });

  it('keeps a hold that another holder renews just before the delete', async () => {
    holdForAMinute();
    const renewed = declareSelf({}, { atLeastMs: 2 * MINUTE_MS });
    world.server.onRequest = ({ method, path }) => {
      if (method === 'delete' && path === NODE) world.server.put(NODE, { data: renewed });
    };
    const { tookMs } = await acquireAndWait();
    await expect(tookMs).rejects.toMatchObject({ code: 'conflict' });
    expect(world.server.text(NODE)).toBe(renewed.toString());
  });

  it('counts the time that it has spent in the queue', async () => {
    holdForAMinute();
    const queuedAt = performance.now();
    const holder = await world.holding();
    const next = await world.request();
    await next.waits;
    await sleep(50_000);
    await holder.release();
    const acquired = await next.grant;
    const gotAt = performance.now();
    await awaitMinimumHold(next.session, {
      acquired,
      queuedAt,
      waitUntil: null,
      signal: new AbortController().signal,
      onWait: () => undefined,
    });
    expect(performance.now() - gotAt).toBeLessThan(10_000 + SLACK_MS);
  });

  it('continues soon after the minimum hold is broken', async () => {
    holdForAMinute();
    const { tookMs } = await acquireAndWait();
    await sleep(5000);
    world.server.remove(NODE);
    expect(await tookMs).toBeLessThan(5000 + SLACK_MS);
  });

  it.each([0, 5000])('releases the lock after its timeout of %i ms', async (waitMs) => {
    holdForAMinute();
    const { tookMs } = await acquireAndWait({ waitUntil: performance.now() + waitMs });
    await expect(tookMs).rejects.toMatchObject({
      code: 'timeout',
      details: { reason: 'held', path: LOCK, holder: NODE },
    });
    expect(world.contenders).toEqual([NODE]);
  });

  it('loses the lock if another client removes its node meanwhile', async () => {
    holdForAMinute();
    const { acquired, tookMs } = await acquireAndWait();
    await sleep(2000);
    world.server.remove(acquired.node);
    await expect(tookMs).rejects.toMatchObject({ code: 'lost' });
  });

  it('waits for the hold of the last run, even if the response to its write was lost', async () => {
    holdForAMinute();
    const { session } = await world.holding();
    await sleep(50_000);
    world.server.failNext('set', 'connection-lost', { applied: true });
    await startMinimumHold(session, LOCK, declareSelf({}, { atLeastMs: 2 * MINUTE_MS }), new AbortController().signal);
    await session.close();
    expect(await (await acquireAndWait()).tookMs).toBeGreaterThan(2 * MINUTE_MS - SLACK_MS);
  });
});

it('the node of a minimum hold is not a contender, and sorts last for clients that sort by the trailing number', () => {
  const own = curator.mutex(5);
  expect(blockersOf('mutex', own, [MINIMUM_HOLD_NODE, own])).toEqual([]);
  expect(groupByFamily([MINIMUM_HOLD_NODE])).toEqual({ groups: new Map(), others: [MINIMUM_HOLD_NODE] });
  // go-zookeeper fails if the suffix is not a number.
  expect(Number(MINIMUM_HOLD_NODE.split('-').at(-1))).toBe(2 ** 31 - 1);
});
