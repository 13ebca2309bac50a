/** Provokes causes of `status` on real servers, and fixes them with the commands that it suggests. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { queryServer, openSession, parseConnectString, parseServerStatus } from '../../../src/zookeeper/index.js';
import { damage, DAMAGE, expectSuggestedFix } from '../../support/damage.js';
import { IMAGE_3_9_3 } from '../../support/images.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  IMAGE,
  SMALL_LOGS,
  WITHOUT_SYNC,
  createZnode,
  docker,
  expectFailure,
  fetchStatus,
  readFrom,
  succeed,
  type Cluster,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

let name = '';
const member = (id: number | null): string => `zkd-${name}-${id}`;
const rebuild = (id: number | null): string => `zkd cluster up ${name} --rebuild ${id}`;

const start = (...settings: string[]): Promise<Cluster> => startWithImage(IMAGE, ...settings);

async function startWithImage(image: string, ...settings: string[]): Promise<Cluster> {
  name = ensembles.name();
  const defaults = ['--image', image, '--client-port', 'auto', '--tick-time', '500ms', ...WITHOUT_SYNC, ...SMALL_LOGS];
  const { cluster } = await up(name, ...defaults, ...settings);
  await createZnode(cluster, '/first', 'precious');
  return cluster;
}

async function expectKept(): Promise<void> {
  for (const server of (await fetchStatus(name)).cluster.members)
    expect(await readFrom(server, '/first')).toBe('precious');
}

async function connect({ connect: servers }: Cluster) {
  const session = await openSession({ servers: parseConnectString(servers).servers });
  onTestFinished(() => session.close());
  return session;
}

it('a member that is missing a write is rebuilt, and two emptied members do not outvote the third', async () => {
  await start();
  await succeed(['cluster', 'restart', name, '--member', '1']);
  await damage(DAMAGE.gap, member(1));
  await expectSuggestedFix(name, /^its data differs from that of the majority/, rebuild(1));
  const old = await docker('volume', 'ls', '--quiet', '--filter', `label=zkd.old-files=${name}`);
  expect(await docker('run', '--rm', '--volume', `${old}:/old`, '--entrypoint', 'ls', IMAGE, '-R', '/old')).toMatch(
    /^log\./m,
  );

  await docker('stop', member(1));
  await damage(DAMAGE.emptied, member(2), member(3));
  await expectFailure(['cluster', 'up', name], { exitCode: 12, code: 'refused', messageParts: ['members 2, 3'] });
  await expectSuggestedFix(name, /its data is missing or incomplete/, `zkd cluster rescue ${name}`, '--yes');
  await expectKept();
});

itInSoak('a leader that is missing a write is rebuilt, and is not the source of another rebuild', async () => {
  await start();
  await succeed(['cluster', 'restart', name, '--member', '3']);
  await succeed(['cluster', 'stop', name]);
  await damage(DAMAGE.gap, member(3));
  await docker('start', member(1));
  await expect.poll(async () => (await fetchStatus(name)).cluster.leader, { timeout: 60_000 }).toBe(3);
  expect((await fetchStatus(name)).suggestions.join()).toContain('To keep the data of member 1');
  await docker('start', member(2));
  await expectFailure(rebuild(1).split(' ').slice(1), {
    exitCode: 12,
    code: 'refused',
    messageParts: ['Cannot rebuild'],
  });
  await expectSuggestedFix(name, /^its data differs from that of the majority/, rebuild(3));
  await expectKept();
});

for (const [description, script, cause] of [
  ['a damaged log', DAMAGE.log, /its transaction log is damaged/],
  ['damaged snapshots', DAMAGE.snapshots, /its snapshots are damaged/],
  ['a wrong epoch file', DAMAGE.epoch, /its epoch files do not match/],
  ['the myid of another', 'echo 9 >/data/myid', /wrong myid/],
] as const)
  itInSoak(`a member with ${description} is rebuilt`, async () => {
    await start();
    await damage(script, member(1));
    await expectSuggestedFix(name, cause, rebuild(1));
    await expectKept();
  });

// 3.9.3 starts with such a gap, and later releases do not.
for (const [image, cause] of [
  [IMAGE_3_9_3, /^its data differs/],
  [IMAGE, /its transaction log has a gap|^its data differs/],
] as const)
  itInSoak(`a member of ${image} with a gap between two of its logs is rebuilt`, async () => {
    const cluster = await startWithImage(image);
    const follower = cluster.leader === 1 ? 2 : 1;
    for (const path of ['/second', '/third']) {
      await succeed(['cluster', 'restart', name, '--member', String(follower)]);
      await createZnode(cluster, path, 'precious');
    }
    await damage(DAMAGE.gap, member(follower));
    await expectSuggestedFix(name, cause, rebuild(follower));
    await expectKept();
  });

itInSoak('a single emptied member resyncs automatically', async () => {
  await start('--observers', '1');
  await damage(DAMAGE.emptied, member(1), member(4));
  await succeed(['cluster', 'wait', name]);
  await expectKept();
});

// One member: if several crash in turn, ZooKeeper can leave a write on one of them that was never acknowledged.
itInSoak('a full heap makes the server exit, and the fix doubles the heap', async () => {
  const session = await connect(await start('--size', '1', '--heap', '64m'));
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 200; count += 1) await session.create(`/${count}`, Buffer.alloc(500_000));
  };
  await expect(fill()).rejects.toMatchObject({ code: 'zookeeper-unavailable' });
  await expect.poll(() => docker('logs', member(1))).toContain('Terminating due to java.lang.OutOfMemoryError');
  await expectSuggestedFix(name, /the Java heap is too small/, `zkd cluster up ${name} --heap 128m --yes`);
  await expectKept();
});

itInSoak('jute.maxbuffer is raised for a transaction that exceeds it', async () => {
  const session = await connect(await start('--size', '1'));
  await session.create('/large', Buffer.alloc(900_000));
  await succeed(['cluster', 'down', name]);
  await zkd(['cluster', 'up', name, '--set', 'jute.maxbuffer=100000', '--no-wait', '--yes']);
  await expectSuggestedFix(
    name,
    /larger than its jute.maxbuffer/,
    `zkd cluster up ${name} --set jute.maxbuffer=1048576 --yes`,
  );
  await expectKept();
});

itInSoak('a second network that has taken the port is disconnected', async () => {
  await start();
  const network = `a-${name}`;
  await docker('network', 'create', network);
  ensembles.defer(() => docker('network', 'rm', network));
  await docker('network', 'connect', network, member(1));
  await expectSuggestedFix(name, /it is also connected to/, `docker network disconnect ${network} ${member(1)}`);
});

itInSoak('a member that hangs is restarted', async () => {
  await start();
  await docker('kill', '--signal', 'STOP', member(1));
  const restart = ['cluster', 'restart', name, '--member', '1'];
  const readFixes = async () => (await fetchStatus(name)).suggestions;
  await expect
    .poll(readFixes, { timeout: 60_000 })
    .toEqual([`zkd cluster wait ${name} --timeout 1m`, `If member 1 does not recover: zkd ${restart.join(' ')}`]);
  await succeed(restart);
  expect((await fetchStatus(name)).causes).toEqual([]);
});

itInSoak('a steady writer causes no false alarm, and a watch writes nothing', async () => {
  const cluster = await start();
  const session = await connect(cluster);
  const over = new AbortController();
  const writing = Array.from({ length: 8 }, async (_, writer) => {
    for (let count = 0; !over.signal.aborted; count += 1) await session.create(`/${writer}-${count}`, Buffer.alloc(0));
  });
  for (let round = 0; round < 20; round += 1) expect((await fetchStatus(name)).causes).toEqual([]);
  over.abort();
  await Promise.all(writing);

  const watch = startZkd(['cluster', 'status', name, '--watch', '--interval', '200ms']);
  onTestFinished(() => void watch.kill());
  await once(watch.stdout, 'data');
  const zxids = () =>
    Promise.all(
      parseConnectString(cluster.connect).servers.map(
        async (server) => parseServerStatus(await queryServer(server, 'srvr', { timeoutMs: 5000 })).zxid,
      ),
    );
  const before = await zxids();
  await sleep(3000);
  expect(await zxids()).toEqual(before);
});

itInSoak('servers that require authentication, or are at their connection limit, are healthy', async () => {
  const cluster = await start('--set', 'maxClientCnxns=5', '--set', 'localSessionsEnabled=true');
  for (let count = 0; count < 5; count += 1) await connect({ ...cluster, connect: cluster.members[0]?.address ?? '' });
  expect(await fetchStatus(name)).toMatchObject({ healthy: true, cluster: { members: [{ inSync: null }, {}, {}] } });
  const requireAuth = ['--set', 'enforce.auth.enabled=true', '--set', 'enforce.auth.schemes=digest'];
  const secured = await up(ensembles.name(), '--image', IMAGE, '--client-port', 'auto', ...requireAuth);
  expect((await zkd(['znode', 'ls', '/', '--connect', secured.cluster.connect])).exitCode).not.toBe(0);
  expect((await fetchStatus(secured.cluster.name)).causes).toEqual([]);
});
