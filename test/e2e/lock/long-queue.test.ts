/** A lock with thousands of waiters. */
import { randomUUID } from 'node:crypto';
import { beforeAll, describe, expect, it } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { isSoak } from '../../support/run/long-forms.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { resultOf, startZkd, type ZkdOptions } from '../../support/zkd.js';

const WAITERS = isSoak ? 10_000 : 2000;
const AT_A_TIME = 1000;
const PATH = '/long/queue';

const ensembles = useEnsembles();
let open: () => Promise<ZooKeeperSession>;
let connectOptions: ZkdOptions;
beforeAll(async () => {
  const { cluster } = await ensembles.share();
  const { servers } = parseConnectString(cluster.connect);
  connectOptions = { env: { ZKD_CONNECT: cluster.connect } };
  open = async () => {
    const session = await openSession({ servers, sessionTimeoutMs: 30_000 });
    ensembles.defer(() => session.close());
    return session;
  };
});

const enter = (session: ZooKeeperSession) =>
  session.create(`${PATH}/_c_${randomUUID()}-lock-`, Buffer.from('10.0.0.1'), { mode: 'ephemeral-sequential' });

describe(`a queue of ${WAITERS}`, () => {
  it('is shown in order, a release wakes only the next waiter, and the last one gets the lock when all have left', async () => {
    const observer = await open();
    const waiters = await open();
    await observer.create('/long', Buffer.alloc(0));
    await observer.create(PATH, Buffer.alloc(0));
    const first = await enter(waiters);
    const second = startZkd(['lock', 'run', PATH, '--', 'echo', 'second'], connectOptions);
    await expect.poll(async () => (await observer.children(PATH)).children.length).toBe(2);
    // A busy server would not respond in time to all requests at once.
    for (let count = 0; count < WAITERS; count += AT_A_TIME)
      await Promise.all(Array.from({ length: AT_A_TIME }, () => enter(waiters)));
    const last = startZkd(['lock', 'run', PATH, '--', 'echo', 'last'], connectOptions);
    await expect.poll(async () => (await observer.children(PATH)).children.length).toBe(WAITERS + 3);

    const { lock } = await succeed<{
      readonly lock: { readonly holders: unknown[]; readonly waiters: { readonly position: number }[] };
    }>(['lock', 'inspect', PATH], connectOptions);
    expect(lock.holders).toHaveLength(1);
    expect(lock.waiters.map(({ position }) => position)).toEqual(
      Array.from({ length: WAITERS + 2 }, (_, index) => index + 1),
    );

    let hasLast = false;
    void last.then(() => (hasLast = true));
    await waiters.delete(first);
    expect(resultOf(await second)).toMatchObject({ exitCode: 0, stdout: 'second' });
    expect(hasLast).toBe(false);
    await waiters.close();
    expect(resultOf(await last)).toMatchObject({ exitCode: 0, stdout: 'last' });
  });
});
