/**
 * What a lock promises when things go wrong: the old command is dead before anybody else can have the lock, and
 * somebody has it soon.
 */
// @module-tag linux
import { beforeAll, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { openServerProxy } from '../../integration/zookeeper/proxy.js';
import { addressOf, cutOff } from '../../support/machines/network-cut.js';
import {
  docker,
  expectHumanFailure,
  look,
  succeed,
  useEnsembles,
  type Cluster,
  type Member,
} from '../../support/story.js';
import { expectNoOverlap, makeTermLog, type TermLog } from '../../support/term-log.js';
import { endOf, startZkd, type ZkdOptions } from '../../support/zkd.js';

const SESSION_MS = 6000;
const TICK_MS = 500;
/** From the holder's end to the next one's beginning; and what a busy machine may add to that. */
const BOUND_MS = SESSION_MS + 1.5 * TICK_MS + 1000 + 5000;

const ensembles = useEnsembles();
let cluster: Cluster;
let session: ZooKeeperSession;
let only: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  session = await openSession({ servers: parseConnectString(cluster.connect).servers, sessionTimeoutMs: 10_000 });
  ensembles.later(() => session.close());
  only = { env: { ZKD_CONNECT: cluster.connect } };
});

const start = (
  path: string,
  line: string,
  { env, sessionMs = SESSION_MS }: ZkdOptions & { readonly sessionMs?: number } = {},
) =>
  startZkd(['lock', 'run', path, '--session-timeout', `${sessionMs}ms`, '--', 'bash', '-c', line], {
    env: { ...only.env, ...env },
  });
/** Starts one and waits until it has the lock; answers when that was. */
async function nextHolder(path: string, log: TermLog): Promise<number> {
  const waiter = start(path, log.beat('next', 100));
  const { firstMs } = await log.begins('next');
  expect(endOf(await waiter).exitCode).toBe(0);
  return firstMs;
}

// Most of each is waiting for the end of a session.
describe.concurrent('when zkd is', () => {
  it.each([
    ['ignores every signal but one', 'ignores', (beat: string) => beat],
    ['has started others', 'family', (beat: string) => `(${beat}) & (sleep 600) & wait`],
    [
      'has started what left its group and its session',
      'left',
      (beat: string) =>
        `setsid bash -c "${beat.replaceAll('$', '\\$').replaceAll('"', '\\"')}" & exit_later=1; sleep 600`,
    ],
  ])('killed, a command that %s ends with it, and the next one has the lock in time', async (_, path, line) => {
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

  it('stopped, the command ends before the session does, and zkd says so when it goes on', async () => {
    const log = await makeTermLog(ensembles);
    const holder = start('/stopped', log.beat('old'));
    await log.begins('old');
    const stoppedAt = Date.now();
    holder.kill('SIGSTOP');
    const at = await nextHolder('/stopped', log);
    expect(at - stoppedAt).toBeLessThan(BOUND_MS);
    holder.kill('SIGCONT');
    const result = endOf(await holder);
    expectHumanFailure(result, { exitCode: 8, says: ['"/stopped" was lost while the command was running'] });
    expectNoOverlap(await log.terms());
  });
});

// Beside the others, which leave the servers alone.
describe.concurrent('when its session is connected again', () => {
  it('for a shorter time, the command is dead before that is over', async () => {
    const log = await makeTermLog(ensembles);
    const proxy = await openServerProxy(parseConnectString(cluster.connect).servers);
    ensembles.later(() => proxy.close());
    const { host, port } = proxy.address;
    const holder = start('/shortened', log.beat('old'), { env: { ZKD_CONNECT: `${host}:${port}` }, sessionMs: 10_000 });
    await log.begins('old');
    await proxy.shorten(2000);
    proxy.become('frozen');
    await nextHolder('/shortened', log);
    expectNoOverlap(await log.terms());
    expect(endOf(await holder).exitCode).toBe(8);
  });
});

describe('when the member it is connected to', () => {
  const rolesNow = async () => {
    const { members } = (await look(cluster.name)).cluster;
    const [leader, follower] = ['leader', 'follower'].map((role) => members.find(({ mode }) => mode === role));
    return { leader: leader as Member, follower: follower as Member };
  };

  it('is cut from its leader, the command is dead before its node is gone', async () => {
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
    expect(endOf(await holder).exitCode).toBe(8);
  });

  it('goes away, another one takes over and the command runs on', async () => {
    await succeed(['cluster', 'wait', cluster.name, '--for', 'ready', '--timeout', '60s']);
    const log = await makeTermLog(ensembles);
    const sessionMs = 10_000;
    const holder = start('/moved', log.beat('old'), { sessionMs });
    await log.begins('old');
    const { lock } = await succeed<{
      readonly lock: { readonly holders: readonly { readonly owner: { readonly member: number } }[] };
    }>(['lock', 'inspect', '/moved'], only);
    const member = cluster.members.find(({ id }) => id === lock.holders[0]?.owner.member) as Member;
    await docker('kill', member.container);
    const killedAt = Date.now();
    // Longer than it could without a proof from the others.
    await expect
      .poll(async () => (await log.terms())[0]?.lastMs, { timeout: 30_000, interval: 100 })
      .toBeGreaterThan(killedAt + sessionMs);
    await log.release();
    const { exitCode, stderr } = endOf(await holder);
    expect(exitCode, stderr).toBe(0);
    await docker('start', member.container);
  });

  it('loses the quorum, the command is told to end, then killed', async () => {
    await succeed(['cluster', 'wait', cluster.name, '--for', 'ready', '--timeout', '60s']);
    const line = `trap 'echo warned' USR1; trap 'echo told; exit 9' TERM; echo on; while :; do sleep 0.1; done`;
    const args = ['--session-timeout', '6s', '--grace', '2s', '--on-suspend', 'USR1', '--', 'sh', '-c', line];
    const holder = startZkd(['lock', 'run', '/quorum', ...args], only);
    await new Promise((resolve) => holder.stdout.once('data', resolve));
    const [one, two] = cluster.members as [Member, Member];
    await docker('kill', one.container, two.container);
    const result = endOf(await holder);
    expect(result.stdout).toBe('on\nwarned\ntold');
    expectHumanFailure(
      { ...result, stdout: '' },
      { exitCode: 8, says: ['"/quorum" was lost while the command was running'] },
    );
    await docker('start', one.container, two.container);
  });
});
