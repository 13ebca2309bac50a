/**
 * A leader is missing a write while a client is busy. The short form is
 * test/unit/cluster/actions/recovery/disputed-data.test.ts.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { damage, DAMAGE, expectSuggestedFix } from '../support/damage.js';
import {
  docker,
  expectFailure,
  IMAGE,
  createZnode,
  fetchStatus,
  readFrom,
  run,
  status,
  succeed,
  up,
  useEnsembles,
  WITHOUT_SYNC,
  type Cluster,
} from '../support/scenario.js';
import { useFolder } from '../support/worlds/backup-world.js';
import { zkd, startZkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const fileOf = useFolder();
let stopWriter = async (): Promise<void> => undefined;
afterEach(async () => {
  await stopWriter();
  await ensembles.removeAll();
});

const REFUSED = { exitCode: 12, code: 'refused', messageParts: ['could copy the wrong data'] };
const container = ({ name }: Cluster, id: number): string => `zkd-${name}-${id}`;

/** Returns an ensemble whose leader, member 3, is missing `/precious`. Of the other members, only `followers` run. */
async function divergeLeader(...followers: number[]): Promise<Cluster> {
  // The writer causes hundreds of logs.
  const files = ['snapCount=200', 'autopurge.snapRetainCount=100'];
  const settings = ['--tick-time', '500ms', ...files.flatMap((setting) => ['--set', setting])];
  const { cluster } = await up(
    ensembles.name(),
    '--image',
    IMAGE,
    '--client-port',
    'auto',
    ...settings,
    ...WITHOUT_SYNC,
  );
  await createZnode(cluster, '/precious', 'kept');
  await succeed(['cluster', 'restart', cluster.name, '--member', '3']);
  await createZnode(cluster, '/busy', '');
  await succeed(['cluster', 'stop', cluster.name]);
  await damage(DAMAGE.gap, container(cluster, 3));
  for (const id of followers) {
    await docker('start', container(cluster, id));
    const mode = async () => (await fetchStatus(cluster.name)).cluster.members.find((member) => member.id === id)?.mode;
    await expect.poll(mode, { timeout: 60_000 }).toBe('follower');
  }
  expect((await fetchStatus(cluster.name)).cluster.leader).toBe(3);
  return cluster;
}

/** Writes so fast that a member that is down for a moment gets a snapshot. Resolves after the first 1,000 writes. */
async function startWriter({ connect }: Cluster): Promise<void> {
  const session = await openSession({ servers: parseConnectString(connect).servers, sessionTimeoutMs: 10_000 });
  const burst = () => Promise.allSettled(Array.from({ length: 100 }, () => session.set('/busy', Buffer.from('x'))));
  for (let count = 0; count < 10; count += 1) await burst();
  const over = new AbortController();
  const writing = (async () => {
    while (!over.signal.aborted) await Promise.all([burst(), sleep(100)]);
  })();
  stopWriter = async () => {
    over.abort();
    await writing;
    await session.close();
  };
}

async function holders({ members }: Cluster): Promise<number[]> {
  const values = await Promise.all(members.map((member) => readFrom(member, '/precious').catch(() => undefined)));
  return members.filter((_, index) => values[index] === 'kept').map(({ id }) => id);
}

async function keepDataOf(cluster: Cluster, id: number): Promise<void> {
  // Only the command adds --dry-run to its advice.
  const { suggestions } = await status(cluster.name);
  const commandAfter = (text: string): string[] =>
    suggestions
      .find((line) => line.startsWith(text))
      ?.split(': zkd ')[1]
      ?.split(' ') ?? [];
  expect((await zkd(commandAfter('To compare'))).stdout).toContain('/precious');
  const dryRun = commandAfter(`To keep the data of member ${id}`);
  expect(dryRun).toContain('--dry-run');
  await succeed(dryRun);
  await succeed(dryRun.filter((word) => word !== '--dry-run'));
  expect(await holders(cluster)).toEqual([1, 2, 3]);
  expect((await fetchStatus(cluster.name)).causes).toEqual([]);
}

it('two healthy followers are not restarted, provide a valid backup, and rebuild the leader', async () => {
  const cluster = await divergeLeader(1, 2);
  const { name } = cluster;
  await startWriter(cluster);
  await expectFailure(['cluster', 'restart', name], REFUSED);
  await expectFailure(['cluster', 'up', name, '--heap', '300m'], REFUSED);
  await expectFailure(['cluster', 'up', name, '--size', '5'], REFUSED);

  const file = fileOf('disputed.tar.gz');
  await succeed(['cluster', 'backup', file, '--cluster', name]);
  const copy = ensembles.name();
  await succeed(['cluster', 'restore', file, copy, '--size', '1']);
  expect(await holders((await fetchStatus(copy)).cluster)).toEqual([1]);

  await expectSuggestedFix(name, /^its data differs from that of the majority/, `zkd cluster up ${name} --rebuild 3`);
  expect(await holders(cluster)).toEqual([1, 2, 3]);
  for (let round = 0; round < 2; round += 1)
    await succeed(['cluster', 'backup', fileOf(`${round}.tar.gz`), '--cluster', name]);
});

it('a stopped member is not started while the two running members disagree', async () => {
  const cluster = await divergeLeader(1);
  await startWriter(cluster);
  for (const verb of ['up', 'start', 'restart']) await expectFailure(['cluster', verb, cluster.name], REFUSED);
  await keepDataOf(cluster, 1);
});

it('a fresh copy of the leader does not outvote the last good member', async () => {
  const cluster = await divergeLeader(1);
  await startWriter(cluster);
  await docker('start', container(cluster, 2));
  const causes = async () => (await fetchStatus(cluster.name)).causes.map(({ cause }) => cause).join();
  await expect.poll(causes, { timeout: 60_000 }).toContain('member 2 recently copied its data');
  expect((await run(['cluster', 'up', cluster.name, '--rebuild', '1'])).exitCode).toBe(12);
  expect(await holders(cluster)).toEqual([1]);
  await keepDataOf(cluster, 1);
});

it('a leader without the znode of a lock admits a second holder, zkd stops the first, and the rebuild warns', async () => {
  const settings = ['--tick-time', '500ms', '--set', 'maxSessionTimeout=120000', ...WITHOUT_SYNC];
  const { cluster } = await up(ensembles.name(), '--image', IMAGE, '--client-port', 'auto', ...settings);
  const { name, members } = cluster;
  const through = (id: number): string[] => ['--connect', members[id - 1]?.address ?? '', '--session-timeout', '2m'];
  const holder = startZkd(['lock', 'run', '/lock', ...through(1), '--', 'sh', '-c', 'echo held; exec sleep 600']);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, 'data');
  await succeed(['cluster', 'restart', name, '--member', '3']);
  await createZnode(cluster, '/later', '');
  // Member 3 stops last, so that no member has a later transaction.
  await docker('stop', '--time', '0', container(cluster, 1), container(cluster, 2));
  await damage(DAMAGE.middle, container(cluster, 3));
  await docker('start', container(cluster, 1));
  await expect.poll(async () => (await fetchStatus(name)).cluster.leader, { timeout: 60_000 }).toBe(3);
  await docker('start', container(cluster, 2));

  expect(await zkd(['lock', 'run', '/lock', ...through(3), '--no-wait', '--', 'true'])).toMatchObject({ exitCode: 0 });
  expect(await holder).toMatchObject({ exitCode: 8 });
  const readFixes = async () => (await fetchStatus(name)).suggestions;
  await expect.poll(readFixes, { timeout: 60_000 }).toEqual([`zkd cluster up ${name} --rebuild 3`]);
  const { stderr } = await zkd(['cluster', 'up', name, '--rebuild', '3']);
  const dryRun = /two holders.*: zkd (.*)/.exec(stderr)?.[1]?.split(' ') ?? [];
  expect(dryRun).toContain('--dry-run');
  await succeed(dryRun);
  expect(await zkd(dryRun.filter((word) => word !== '--dry-run'))).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('ends all sessions') as string,
  });
});
