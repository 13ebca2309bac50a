/** Deletes or replaces the files of real members, and then runs the fixes that zkd suggests. */
import { afterEach, expect, it } from 'vitest';
import { damage, expectSuggestedFix, DAMAGE } from '../../support/damage.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  IMAGE,
  SMALL_LOGS,
  WITHOUT_SYNC,
  createZnode,
  docker,
  expectFailure,
  fetchStatus,
  succeed,
  type Cluster,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const ALL = [1, 2, 3];
const REMOVE_LOGS = 'rm /datalog/version-2/log.*';
const REMOVE_NEWEST_LOG = 'rm $(ls -t /datalog/version-2/log.* | head -n 1)';
const REMOVE_PROGRESS = 'rm /conf/zkd-progress';

let name = '';
const containers = (ids: readonly number[]): string[] => ids.map((id) => `zkd-${name}-${id}`);
const cluster = (verb: string, ...flags: string[]): Promise<unknown> => succeed(['cluster', verb, name, ...flags]);
const expectRejected = (verb: string, ...messageParts: string[]): Promise<unknown> =>
  expectFailure(['cluster', verb, name], { exitCode: 12, code: 'refused', messageParts });

async function start(...settings: string[]): Promise<Cluster> {
  name = ensembles.name();
  const defaults = ['--image', IMAGE, '--client-port', 'auto', '--tick-time', '1s', ...WITHOUT_SYNC, ...SMALL_LOGS];
  const { cluster: created } = await up(name, ...defaults, ...settings);
  await createZnode(created, '/first', 'precious');
  return created;
}

async function execInMembers(ids: readonly number[], script: string): Promise<void> {
  for (const container of containers(ids)) await docker('exec', container, 'sh', '-c', script);
}

async function inVolumes(ids: readonly number[], script: string): Promise<void> {
  for (const container of containers(ids)) {
    const mounts = ['conf', 'data', 'datalog'].flatMap((kind) => ['--volume', `${container}-${kind}:/${kind}`]);
    await docker(
      'run',
      '--rm',
      '--network',
      'none',
      '--user',
      '1000',
      ...mounts,
      '--entrypoint',
      'sh',
      IMAGE,
      '-c',
      script,
    );
  }
}

/** Runs `status` until one of its runs starts no process in the first member. */
async function awaitSkippedCheck(): Promise<void> {
  const now = (): string => String(Date.now() / 1000);
  const listProcesses = async (): Promise<string> => {
    const since = now();
    await cluster('status');
    const filters = ['event=exec_start', `container=zkd-${name}-1`].flatMap((filter) => ['--filter', filter]);
    return docker('events', '--since', since, '--until', now(), ...filters);
  };
  await expect.poll(listProcesses, { timeout: 30_000, interval: 500 }).not.toContain('zkd-progress');
}

async function expectZnodes(...names: string[]): Promise<void> {
  expect((await fetchStatus(name)).causes).toEqual([]);
  const { stdout } = await zkd(['znode', 'ls', '/', '--cluster', name]);
  expect(stdout.split('\n').sort()).toEqual([...names, 'zookeeper']);
}

it('a single server saves its in-memory data after its log was deleted, and does not start without its newest log', async () => {
  const created = await start('--size', '1', '--set', 'snapCount=1000');
  await awaitSkippedCheck();
  await execInMembers([1], REMOVE_LOGS);
  expect((await fetchStatus(name)).causes[0]?.cause).toContain('only in memory');
  await expectRejected('stop', 'only in memory', 'log.1');
  await expectSuggestedFix(name, /only in memory/, `zkd cluster up ${name}`);
  await createZnode(created, '/second', 'precious');
  await cluster('down');
  await inVolumes([1], REMOVE_NEWEST_LOG);
  await expectRejected('up', 'had committed');
  await cluster('up', '--accept-data-loss');
  await expectZnodes('first');
});

for (const [change, script] of Object.entries({
  'a log in place of a deleted one': 'cd /datalog/version-2; cp -p log.1 new; rm log.1; mv new log.1',
  'an emptied snapshot': 'truncate -s 0 /data/version-2/snapshot.0',
  'a renamed snapshot': 'mv /data/version-2/snapshot.0 /data/version-2/old',
}))
  itInSoak(`an up with nothing else to do finds ${change} right after a check`, async () => {
    await start('--size', '1');
    await awaitSkippedCheck();
    await execInMembers([1], script);
    expect((await zkd(['cluster', 'up', name, '--dry-run'])).stdout).toContain('in the memory of member 1');
  });

itInSoak('a missing log is detected even if a snapshot is newer than the record', async () => {
  const created = await start('--size', '1');
  await docker('restart', ...containers([1]));
  await createZnode(created, '/second', 'precious');
  await docker('stop', ...containers([1]));
  await succeed(['cluster', 'up', name, '--dry-run']);
  await inVolumes([1], REMOVE_NEWEST_LOG);
  await expectRejected('up', 'is incomplete');
});

itInSoak('an observer with the only copy is rescued', async () => {
  await start('--size', '1', '--observers', '1');
  await cluster('stop');
  await inVolumes([1], 'rm /data/version-2/* /datalog/version-2/*');
  expect((await zkd(['cluster', 'up', name])).stderr).toContain(`zkd cluster rescue ${name}`);
  await cluster('rescue', '--yes');
  await expectZnodes('first');
});

itInSoak('members save their in-memory data after the files of one member, and then of all, were deleted', async () => {
  await start();
  await execInMembers([1], 'rm /data/version-2/snapshot.*');
  await expectSuggestedFix(name, /all snapshots/, `zkd cluster up ${name}`);
  await execInMembers(ALL, REMOVE_LOGS);
  for (const verb of ['stop', 'down', 'restart']) await expectRejected(verb, 'only in memory');
  await expectFailure(['cluster', 'backup', '--cluster', name], {
    exitCode: 12,
    code: 'refused',
    messageParts: ['would be incomplete'],
  });
  expect((await zkd(['doctor', '--cluster', name])).stdout).toContain('only in memory');
  await expectSuggestedFix(name, /only in memory/, `zkd cluster up ${name}`);
  await cluster('down');
  await cluster('up');
  await expectZnodes('first');
});

const EMPTY_LOGS = 'truncate -s 0 /datalog/version-2/log.*';

for (const [change, script] of Object.entries({
  'emptied logs': EMPTY_LOGS,
  'truncated snapshots': 'truncate -s 100 /data/version-2/snapshot.*',
}))
  for (const [size, ids] of [
    [1, [1]],
    [3, ALL],
  ] as const)
    itInSoak(`${size} servers that keep writing save their data after ${change}`, async () => {
      const created = await start('--size', String(size), '--set', 'snapCount=1000');
      await execInMembers(ids, script);
      await createZnode(created, '/second', 'precious');
      for (const verb of ['stop', 'down']) await expectRejected(verb, 'only in memory');
      await expectSuggestedFix(name, /only in memory/, `zkd cluster up ${name}`);
      await cluster('down');
      await cluster('up');
      await expectZnodes('first', 'second');
    });

itInSoak('an emptied log of one member is found without a record or another write, and repaired', async () => {
  await start();
  await execInMembers(ALL, REMOVE_PROGRESS);
  await execInMembers([1], EMPTY_LOGS);
  await expectSuggestedFix(name, /damaged: log.100000001/, `zkd cluster up ${name}`);
  await cluster('down');
  await cluster('up');
  await expectZnodes('first');
});

itInSoak('a server that needs no transaction from a damaged log is still not stopped with it', async () => {
  await start('--size', '1');
  await cluster('restart');
  await execInMembers([1], 'dd if=/dev/zero of=/datalog/version-2/log.1 bs=16 count=1 conv=notrunc');
  await expectRejected('stop', 'log.1');
  await expectSuggestedFix(name, /damaged: log.1/, `zkd cluster up ${name}`);
  await cluster('restart');
  await expectZnodes('first');
});

itInSoak('a backup finds logs that were cut in the middle, and its advice saves the data', async () => {
  const created = await start();
  await execInMembers(ALL, 'truncate -s 200 /datalog/version-2/log.*');
  await createZnode(created, '/second', 'precious');
  const { stderr } = await zkd(['cluster', 'backup', '/dev/null', '--cluster', name, '--member', '1']);
  expect(stderr).toContain(`zkd cluster up ${name} --rebuild 1`);
  for (const id of ALL) await cluster('up', '--rebuild', String(id));
  await cluster('down');
  await cluster('up');
  await expectZnodes('first', 'second');
});

itInSoak('the last running member passes on data that is only in its memory', async () => {
  await start();
  await execInMembers(ALL, REMOVE_LOGS);
  await docker('stop', '--time', '0', ...containers([2, 3]));
  await expect.poll(async () => (await fetchStatus(name)).cluster.leader, { timeout: 60_000 }).toBeNull();
  await expectRejected('up', 'members 2, 3');
  await expectRejected('rescue', 'only in memory');
  await cluster('up', '--accept-data-loss');
  await cluster('stop');
  await cluster('start');
  await expectZnodes('first');
});

itInSoak('outdated files are repaired on one member, but need consent on all members', async () => {
  const created = await start();
  await execInMembers(ALL, 'cp -a /datalog/version-2 /datalog/older');
  await createZnode(created, '/second', 'precious');
  await cluster('stop');
  const putBack = 'rm -r /datalog/version-2; cp -a /datalog/older /datalog/version-2';
  await inVolumes(ALL, `cp -a /datalog/version-2 /datalog/newer; ${putBack}`);
  for (const verb of ['up', 'start', 'restart']) await expectRejected(verb, 'members 1, 2, 3', 'had committed');
  await inVolumes([1], 'rm -r /datalog/version-2; cp -a /datalog/newer /datalog/version-2');
  await expectRejected('up', 'members 2, 3');
  await inVolumes([2], 'rm -r /datalog/version-2; cp -a /datalog/newer /datalog/version-2');
  await inVolumes([3], REMOVE_LOGS);
  await cluster('up');
  await expectZnodes('first', 'second');
});

for (const ids of [[1], ALL])
  itInSoak(`a reboot of ${ids.length} servers without their logs is reported until it is accepted`, async () => {
    const created = await start('--size', String(ids.length));
    await damage('true', ...containers(ids));
    await cluster('wait');
    await expectZnodes('first');
    await createZnode(created, '/second', 'precious');
    await damage(REMOVE_LOGS, ...containers(ids));
    await cluster('wait');
    expect((await fetchStatus(name)).causes[0]?.cause).toContain('writes are lost');
    await cluster('down');
    await expectRejected('up', 'has lost data');
    await cluster('up', '--accept-data-loss');
    await cluster('restart');
    // Only the leader of the first reboot has a snapshot with /first, and the two others may elect one of them.
    expect((await fetchStatus(name)).causes).toEqual([]);
    expect((await zkd(['znode', 'get', '/second', '--cluster', name])).exitCode).toBe(3);
  });

itInSoak('without a record, the removal of the newest log is noticed, but an unused ensemble starts', async () => {
  name = ensembles.name();
  const { cluster: created } = await up(name, '--image', IMAGE, '--client-port', 'auto', '--no-wait');
  const hasEpoch = (): Promise<unknown> =>
    execInMembers(ALL, 'grep -q 1 /data/version-2/currentEpoch').then(
      () => true,
      () => false,
    );
  await expect.poll(hasEpoch, { timeout: 60_000, interval: 1000 }).toBe(true);
  await docker('stop', '--time', '0', ...containers(ALL));
  await cluster('start');
  await createZnode(created, '/first', 'precious');
  await cluster('stop');
  await cluster('start');
  await createZnode(created, '/second', 'precious');
  await cluster('stop');
  await inVolumes(ALL, `${REMOVE_PROGRESS}; ${REMOVE_NEWEST_LOG}`);
  await expectRejected('up', 'members 1, 2, 3');
  await cluster('up', '--accept-data-loss');
  await expectZnodes('first');
});

itInSoak('an intact ensemble starts after purges, resizes and a member that was behind', async () => {
  const created = await start('--set', 'snapCount=10');
  await cluster('stop', '--member', '1');
  for (let count = 0; count < 20; count += 1) await createZnode(created, `/first/${count}`, 'precious');
  for (const size of ['3', '1', '3']) {
    await cluster('down');
    await cluster('up', '--size', size, '--yes');
    await expectZnodes('first');
  }
});

/** Lets a write fail in the middle of a record, as on a full disk, and waits until the member has rejoined. */
async function tearLog(created: Cluster, id: number): Promise<void> {
  const [container = ''] = containers([id]);
  const limit = (bytes: string) => docker('exec', container, 'prlimit', '--pid', '1', `--fsize=${bytes}:unlimited`);
  const connect = created.members.find((member) => member.id === created.leader)?.address ?? '';
  await limit('20000');
  for (let count = 0; count < 7; count += 1)
    await createZnode({ ...created, connect }, `/large-${count}`, 'x'.repeat(3000));
  await expect.poll(() => docker('logs', container), { timeout: 30_000 }).toContain('File too large');
  await limit('unlimited');
  await cluster('wait');
}

it('up rebuilds a member that has appended behind a torn record', async () => {
  const created = await start();
  const id = created.leader === 1 ? 2 : 1;
  await tearLog(created, id);
  await expectSuggestedFix(name, /missing or damaged: log\./, `zkd cluster up ${name}`);
  expect(await docker('volume', 'ls', '--quiet')).toContain(`zkd-${name}-${id}-old-`);
});

itInSoak('--rebuild saves the data of a single server whose log is damaged without an error', async () => {
  await start('--size', '1', '--set', 'snapCount=1000');
  await execInMembers([1], DAMAGE.log);
  await cluster('up', '--rebuild', '1');
  await cluster('restart');
  expect((await zkd(['znode', 'get', '/first', '--cluster', name])).stdout).toBe('precious');
});
