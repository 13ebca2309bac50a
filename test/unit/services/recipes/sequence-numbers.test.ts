import { beforeEach, describe, expect, it } from 'vitest';
import type { ContenderKind } from '../../../../src/services/recipes/hold/contender-kind.js';
import { readHolders } from '../../../../src/services/recipes/inspect/holders.js';
import { inspectElection, inspectLock } from '../../../../src/services/recipes/inspect/inspect.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { curator, kazoo } from '../../../support/contender-names.js';
import { failureOf } from '../../../support/failure-of.js';
import { Contention, isWaiting, LOCK, settled } from '../../../support/worlds/fake-contention.js';

const LAST = 2 ** 31 - 1;
const OVERFLOWED = -(2 ** 31);
const SEMAPHORE: ContenderKind = { kind: 'semaphore', permits: 2 };
const EXHAUSTED = expect.stringContaining('No sequence numbers are left') as string;

let world: Contention;
beforeEach(() => {
  world = new Contention();
});

function setCounter(path: string, next: number): void {
  world.server.put(path);
  world.server.tree.setCreations(path, next);
}

async function suggestionsFor(contender: ContenderKind): Promise<string[]> {
  const error = await failureOf((await world.request({ contender })).grant);
  return error.suggestions.map(String);
}

describe.each([LAST, OVERFLOWED])('a contender with the number %i', (number) => {
  it.each([
    ['mutex', { kind: 'mutex' }, LOCK],
    ['read', { kind: 'read' }, LOCK],
    ['write', { kind: 'write' }, LOCK],
    ['latch', { kind: 'latch' }, LOCK],
    ['queue of a semaphore', SEMAPHORE, `${LOCK}/locks`],
    ['lease of a semaphore', SEMAPHORE, `${LOCK}/leases`],
  ] as const)('is rejected until the znode is removed: %s', async (_, contender, queue) => {
    setCounter(queue, number);
    const error = await failureOf((await world.request({ contender })).grant);
    expect(error).toMatchObject({ code: 'conflict', details: { reason: 'out-of-numbers', path: queue } });
    expect(error.suggestions.map(String)).toEqual([`zkd znode rm ${queue}`]);
    expect(world.contenders).toEqual([]);
    world.server.remove(queue);
    await world.holding({ contender });
  });
});

describe('the fix for an exhausted counter', () => {
  it('removes the minimum hold first', async () => {
    world.server.put(`${LOCK}/zkd-hold-2147483647`);
    world.server.tree.setCreations(LOCK, LAST);
    expect(await suggestionsFor({ kind: 'mutex' })).toEqual([
      `zkd znode rm ${LOCK}/zkd-hold-2147483647`,
      `zkd znode rm ${LOCK}`,
    ]);
  });

  it('covers both counters of a semaphore', async () => {
    setCounter(`${LOCK}/locks`, LAST);
    setCounter(`${LOCK}/leases`, LAST);
    expect(await suggestionsFor(SEMAPHORE)).toEqual([`zkd znode rm ${LOCK}/locks`, `zkd znode rm ${LOCK}/leases`]);
  });

  it('does not remove a path that has other data below it', async () => {
    world.server.put(`${LOCK}/config`);
    world.server.tree.setCreations(LOCK, LAST);
    expect(await suggestionsFor({ kind: 'mutex' })).toEqual([`zkd znode ls ${LOCK}`]);
  });
});

describe('a contender with an ordinary number', () => {
  it.each([
    [{ kind: 'mutex' }, curator.mutex(1)],
    [{ kind: 'read' }, curator.write(1)],
    [{ kind: 'write' }, curator.read(1)],
    [{ kind: 'latch' }, curator.latch(1)],
    [SEMAPHORE, `leases/${curator.lease(1)}`],
  ] as const)('is rejected if another has the same, and gets a new one next time: %o', async (contender, name) => {
    const other = `${LOCK}/${name}`;
    world.server.put(other);
    const error = await failureOf((await world.request({ contender })).grant);
    expect(error).toMatchObject({ code: 'conflict', details: { reason: 'same-number', holder: other } });
    expect(world.contenders).toEqual([other]);
    const { grant } = await world.request({ contender });
    expect(await isWaiting(grant)).toBe(contender !== SEMAPHORE);
  });

  it('waits for a newcomer that has taken the lock with a negative number', async () => {
    setCounter(LOCK, LAST - 2);
    const holder = await world.holding();
    const waiter = await world.request();
    await waiter.waits;
    await settled();
    const newcomer = `${LOCK}/${curator.mutex(OVERFLOWED)}`;
    world.server.put(newcomer);
    await holder.release();
    expect(await isWaiting(waiter.grant)).toBe(true);
    world.server.remove(newcomer);
    await waiter.grant;
  });
});

describe('inspecting contenders of other clients', () => {
  it.each([
    [LAST, 'No sequence numbers are left'],
    [7, 'Several contenders have the sequence number 7'],
  ])('shows all with the number %i as holders, and warns', async (number, warning) => {
    const nodes = ['a', 'b'].map((who) => `${LOCK}/${kazoo.lock(number, who)}`);
    world.server.putAll(nodes);
    const session = await openFakeSession(world.server);
    const { state } = await inspectLock(session, LOCK);
    expect(state.holders.map(({ node }) => node)).toEqual(nodes);
    expect(state.warnings[0]).toContain(warning);
    expect(await readHolders(session, LOCK, 'lock')).toHaveLength(2);
  });

  it('shows a tie behind the holder as waiting', async () => {
    const names = [curator.mutex(LAST - 1), curator.mutex(LAST, 'a'), curator.mutex(LAST, 'b')];
    world.server.putAll(names.map((name) => `${LOCK}/${name}`));
    const { state } = await inspectLock(await openFakeSession(world.server), LOCK);
    expect([state.holders.length, state.waiters.length, state.warnings[0]]).toEqual([1, 2, EXHAUSTED]);
  });

  it('lists a second leader among the candidates', async () => {
    world.server.putAll(['a', 'b'].map((who) => `${LOCK}/${curator.latch(LAST, who)}`));
    const { state } = await inspectElection(await openFakeSession(world.server), LOCK);
    expect(state.candidates).toMatchObject([{ position: 0 }]);
    expect(state.warnings[0]).toEqual(EXHAUSTED);
  });

  it('warns about an exhausted counter even if the queue is empty', async () => {
    setCounter(LOCK, LAST);
    const session = await openFakeSession(world.server);
    expect((await inspectLock(session, LOCK)).state.warnings).toEqual([EXHAUSTED]);
    expect((await inspectElection(session, LOCK)).state.warnings).toEqual([EXHAUSTED]);
  });
});
