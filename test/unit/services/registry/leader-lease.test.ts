import { describe, expect, it } from 'vitest';
import { acquireLease, isNextLease, releaseLease } from '../../../../src/services/registry/agent/leader-lease.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';

const BASE = '/zkd/agents/e/docker';

const takeLease = (session: ZooKeeperSession) =>
  acquireLease(session, BASE, new AbortController().signal, () => undefined);

const OUT_OF_NUMBERS = { code: 'conflict', details: { reason: 'out-of-numbers', path: BASE } };

it.each([2 ** 31 - 1, -(2 ** 31)])(
  'a lease with the number %i is rejected until its parent is removed',
  async (next) => {
    const server = new FakeZooKeeper();
    server.put(BASE);
    server.tree.setCreations(BASE, next);
    const session = await openFakeSession(server);
    expect(await failureOf(takeLease(session))).toMatchObject(OUT_OF_NUMBERS);
    await session.delete(BASE);
    expect(await takeLease(session)).toEqual({ path: `${BASE}/turn-0000000000` });
  },
);

it('a lease is rejected with the same error if an earlier release holds it with the last number', async () => {
  const server = new FakeZooKeeper();
  server.put(`${BASE}/turn-2147483647`);
  server.tree.setCreations(BASE, 2 ** 31 - 1);
  expect(await failureOf(takeLease(await openFakeSession(server)))).toMatchObject(OUT_OF_NUMBERS);
});

it('a lease follows an earlier one only if no other process has queued between them', () => {
  const earlier = { path: `${BASE}/turn-0000000004` };
  expect(isNextLease(earlier, { path: `${BASE}/turn-0000000005` })).toBe(true);
  expect(isNextLease(earlier, { path: `${BASE}/turn-0000000006` })).toBe(false);
});

describe('releasing a lease', () => {
  /** Lets one session take the lease, and a second one wait for it. */
  async function createQueue() {
    const server = new FakeZooKeeper();
    const holder = await openFakeSession(server);
    const waiter = await openFakeSession(server);
    await takeLease(holder);
    await waiter.create(`${BASE}/turn-`, Buffer.alloc(0), { mode: 'ephemeral-sequential' });
    return { holder, waiter };
  }

  it('as its holder keeps the waiting session in the queue', async () => {
    const { holder, waiter } = await createQueue();
    await releaseLease(holder, BASE);
    expect(await waiter.children(BASE)).toMatchObject({ children: ['turn-0000000001'] });
  });

  it('as a waiting session does not take it from its holder', async () => {
    const { holder, waiter } = await createQueue();
    await releaseLease(waiter, BASE);
    expect(await holder.children(BASE)).toMatchObject({ children: ['turn-0000000000'] });
  });

  it('succeeds if its parent does not exist', async () => {
    const session = await openFakeSession(new FakeZooKeeper());
    await expect(releaseLease(session, BASE)).resolves.toBeUndefined();
  });
});
