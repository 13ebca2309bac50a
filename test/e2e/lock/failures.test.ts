/**
 * The guarantees of a lock under failures: the old command is dead before another contender can get the lock, and the
 * next contender gets it soon.
 */
// @module-tag linux
import { beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { openServerProxy } from '../../integration/zookeeper/proxy.js';
import { addressOf, cutOff } from '../../support/machines/network-cut.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  docker,
  expectHumanFailure,
  fetchStatus,
  succeed,
  useEnsembles,
  type Cluster,
  type Member,
} from '../../support/scenario.js';
import { expectNoOverlap, makeTermLog, type TermLog } from '../../support/term-log.js';
import { resultOf, startZkd, type ZkdOptions } from '../../support/zkd.js';

const SESSION_MS = 6000;
const TICK_MS = 500;
/** The longest time from the holder's failure to the start of the next one, with an allowance for a busy machine. */
const BOUND_MS = SESSION_MS + 1.5 * TICK_MS + 1000 + 5000;

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;
let connectOptions: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  session = await openSession({ servers: parseConnectString(cluster.connect).servers, sessionTimeoutMs: 10_000 });
  ensembles.defer(() => session.close());
  connectOptions = { env: { ZKD_CONNECT: cluster.connect } };
});

const start = (
  path: string,
  line: string,
  { env, sessionMs = SESSION_MS }: ZkdOptions & { readonly sessionMs?: number } = {},
) =>
  startZkd(['lock', 'run', path, '--session-timeout', `${sessionMs}ms`, '--', 'bash', '-c', line], {
    env: { ...connectOptions.env, ...env },
  });
/** Starts a contender, and returns the time at which it got the lock. */
async function nextHolder(path: string, log: TermLog): Promise<number> {
  const waiter = start(path, log.beat('next', 100));
  const { firstMs } = await log.begins('next');
  expect(resultOf(await waiter).exitCode).toBe(0);
  return firstMs;
}

// These tests run concurrently, because they mostly wait for a session to expire.
describe.concurrent('when zkd is', () => {
  it.each([
    ['ignores SIGTERM', 'ignores', (beat: string) => beat],
    ['has started other processes', 'family', (beat: string) => `(${beat}) & (sleep 600) & wait`],
    [
      'has started a process in a new session',
      'left',
      (beat: string) =>
        `setsid bash -c "${beat.replaceAll('$', '\\$').replaceAll('"', '\\"')}" & exit_later=1; sleep 600`,
    ],
  ])('killed, a command that %s is killed too, and the next contender gets the lock in time', async (_, path, line) => {
    const log = await makeTermLog(ensembles);
    const holder = start(`/killed-${path}`, line(log.beat('old')));
    await log.begins('old');
    const killedAt = Date.now();
    holder.kill('SIGKILL');
    const at = await nextHolder(`/killed-${path}`, log);
    expectNoOverlap(await log.terms());
    expect(at - killedAt).toBeLessThan(BOUND_MS);
    await holder;
  });

  it('stopped, the command is killed before the session expires, and zkd reports that when it continues', async () => {
    const log = await makeTermLog(ensembles);
    const holder = start('/stopped', log.beat('old'));
    await log.begins('old');
    const stoppedAt = Date.now();
    holder.kill('SIGSTOP');
    const at = await nextHolder('/stopped', log);
    expect(at - stoppedAt).toBeLessThan(BOUND_MS);
    holder.kill('SIGCONT');
    const result = resultOf(await holder);
    expectHumanFailure(result, { exitCode: 8, messageParts: ['"/stopped" was lost while the command was running'] });
    expectNoOverlap(await log.terms());
  });
});

// This runs concurrently with the tests above, which do not disturb the servers.
describe.concurrent('when the session of the holder reconnects', () => {
  it('with a shorter timeout, the command is dead before that timeout expires', async () => {
    const log = await makeTermLog(ensembles);
    const proxy = await openServerProxy(parseConnectString(cluster.connect).servers);
    ensembles.defer(() => proxy.close());
    const { host, port } = proxy.address;
    const holder = start('/shortened', log.beat('old'), { env: { ZKD_CONNECT: `${host}:${port}` }, sessionMs: 10_000 });
    await log.begins('old');
    await proxy.shorten(2000);
    proxy.become('frozen');
    await nextHolder('/shortened', log);
    expectNoOverlap(await log.terms());
    expect(resultOf(await holder).exitCode).toBe(8);
  });
});

describe('when the member that the holder is connected to', () => {
  const rolesNow = async () => {
    const { members } = (await fetchStatus(cluster.name)).cluster;
    const [leader, follower] = ['leader', 'follower'].map((role) => members.find(({ mode }) => mode === role));
    return { leader: leader as Member, follower: follower as Member };
  };

  it('is partitioned from its leader, the command is dead before its node is gone', async () => {
    const { leader, follower } = await rolesNow();
    const log = await makeTermLog(ensembles);
    const holder = start('/cut', log.beat('old'), { env: { ZKD_CONNECT: follower.address } });
    await log.begins('old');
    const [name = ''] = (await session.children('/cut')).children;
    const atLeader = await openSession({ servers: parseConnectString(leader.address).servers });
    const heal = await cutOff(follower.container, await addressOf(leader.container));
    try {
      const goneAt = await retryUntil(
        async () => ((await atLeader.exists(`/cut/${name}`)) === null ? Date.now() : undefined),
        {
          timeoutMs: 60_000,
          intervalMs: 10,
        },
      );
      const [term] = await log.terms();
      expect(goneAt).toBeDefined();
      expect(term?.lastMs).toBeLessThan(goneAt ?? 0);
    } finally {
      await heal();
      await atLeader.close();
    }
    expect(resultOf(await holder).exitCode).toBe(8);
  });

  /** Starts a holder on one of these members, and checks that its command outlives a fault of that member. */
  async function expectSurvival(members: readonly Member[], fault: string, repair: string): Promise<void> {
    const log = await makeTermLog(ensembles);
    const path = `/moved-${fault}`;
    const sessionMs = 10_000;
    const env = { ZKD_CONNECT: members.map(({ address }) => address).join() };
    const flags = ['--session-timeout', `${sessionMs}ms`, '--grace', '2s'];
    const holder = startZkd(['lock', 'run', path, ...flags, '--', 'bash', '-c', log.beat('old')], { env });
    await log.begins('old');
    const { lock } = await succeed<{
      readonly lock: { readonly holders: readonly { readonly owner: { readonly member: number } }[] };
    }>(['lock', 'inspect', path], connectOptions);
    const member = members.find(({ id }) => id === lock.holders[0]?.owner.member) as Member;
    await docker(fault, member.container);
    const failedAt = Date.now();
    try {
      // The command could not run this long unless the other members confirmed the session.
      await expect
        .poll(async () => (await log.terms())[0]?.lastMs, { timeout: 30_000, interval: 100 })
        .toBeGreaterThan(failedAt + sessionMs);
      await log.release();
      const { exitCode, stderr } = resultOf(await holder);
      expect(exitCode, stderr).toBe(0);
    } finally {
      await docker(repair, member.container);
    }
  }

  it('is paused, the holder moves to another member before its deadline', async () => {
    await succeed(['cluster', 'wait', cluster.name, '--for', 'ready', '--timeout', '60s']);
    const { leader } = await rolesNow();
    // Replacing a paused leader would take most of this short session.
    const followers = cluster.members.filter(({ id }) => id !== leader.id);
    await expectSurvival(followers, 'pause', 'unpause');
  });

  it('is killed, another member takes over and the command keeps running', async () => {
    await succeed(['cluster', 'wait', cluster.name, '--for', 'ready', '--timeout', '60s']);
    await expectSurvival(cluster.members, 'kill', 'start');
  });

  // The short form is in test/commands/lock/run.test.ts.
  itInSoak('loses the quorum, the command gets the suspend signal and then SIGTERM', async () => {
    await succeed(['cluster', 'wait', cluster.name, '--for', 'ready', '--timeout', '60s']);
    const line = `trap 'echo warned' USR1; trap 'echo told; exit 9' TERM; echo on; while :; do sleep 0.1; done`;
    const args = ['--session-timeout', '6s', '--grace', '2s', '--on-suspend', 'USR1', '--', 'sh', '-c', line];
    const holder = startZkd(['lock', 'run', '/quorum', ...args], connectOptions);
    await new Promise((resolve) => holder.stdout.once('data', resolve));
    const [one, two] = cluster.members as [Member, Member];
    await docker('kill', one.container, two.container);
    const result = resultOf(await holder);
    expect(result.stdout).toBe('on\nwarned\ntold');
    expectHumanFailure(
      { ...result, stdout: '' },
      { exitCode: 8, messageParts: ['"/quorum" was lost while the command was running'] },
    );
    await docker('start', one.container, two.container);
  });
});
