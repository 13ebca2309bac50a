/** Checks the three rules of a recovery on real servers: the best data continues, the rest is kept, sessions end. */
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString, type ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { changeFiles, damage, DAMAGE } from '../../support/damage.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  createZnode,
  docker,
  expectFailure,
  fetchStatus,
  IMAGE,
  readFrom,
  succeed,
  up,
  useEnsembles,
  WITHOUT_SYNC,
  type Cluster,
} from '../../support/scenario.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const fileOf = useFolder();
afterEach(() => ensembles.removeAll());

const SETTINGS = ['--image', IMAGE, '--client-port', 'auto', '--heap', '64m', ...WITHOUT_SYNC];
const REFUSED = { exitCode: 12, code: 'refused' };
/** Overwrites the name of the znode `/second` in the logs, which invalidates the checksum of its transaction. */
const DAMAGE_SECOND = String.raw`sed -i 's#/second#/SECOND#' /datalog/version-2/log.*`;

let name = '';
const containers = (...ids: number[]): string[] => ids.map((id) => `zkd-${name}-${id}`);

async function start(...settings: string[]): Promise<Cluster> {
  name = ensembles.name();
  const { cluster } = await up(name, ...SETTINGS, ...settings);
  await createZnode(cluster, '/first', 'precious');
  return cluster;
}

async function connect({ connect: addresses }: Cluster): Promise<ZooKeeperSession> {
  const session = await openSession({ servers: parseConnectString(addresses).servers, timeoutMs: 40_000 });
  onTestFinished(() => session.close());
  return session;
}

/** Creates the ephemeral znode of a lock, and returns its session and its fencing token. */
async function takeLock(cluster: Cluster): Promise<{ session: ZooKeeperSession; token: bigint }> {
  const session = await connect(cluster);
  await session.create('/lock', Buffer.alloc(0), { mode: 'ephemeral' });
  return { session, token: BigInt((await session.get('/lock')).stat.czxid) };
}

/** Runs a recovery, and expects that the holder has lost its session and that the next one gets a higher token. */
async function recover(holder: Awaited<ReturnType<typeof takeLock>>, ...args: string[]): Promise<string> {
  const { exitCode, stderr } = await zkd(['cluster', ...args, '--timeout', '2m']);
  expect(exitCode, stderr).toBe(0);
  const { cluster, causes } = await fetchStatus(name);
  expect(causes).toEqual([]);
  const next = await takeLock(cluster);
  expect(next.token >> 32n).toBeGreaterThan((holder.token >> 32n) + 500n);
  await next.session.close();
  await expect.poll(() => holder.session.state).toBe('expired');
  return stderr;
}

const accept = (...flags: string[]): string[] => ['up', name, '--accept-data-loss', ...flags];

async function listRoot(ensemble = name): Promise<string[]> {
  const { stdout } = await zkd(['znode', 'ls', '/', '--cluster', ensemble]);
  return stdout.split('\n').filter((child) => !['zookeeper', 'lock'].includes(child));
}

/** Runs the command that the output suggests for the files of a member, and returns the znodes in them. */
async function openFilesOf(id: number, output: string): Promise<string[]> {
  const [, command = ''] = new RegExp(`Member ${id} ha.*(?:\\n  .*)*To open the files: zkd (.*)`).exec(output) ?? [];
  const [, , suggestedName, ...flags] = command.split(' ');
  expect(suggestedName, output).toContain('-old');
  const copy = ensembles.name();
  await succeed(['cluster', 'restore', copy, ...flags]);
  return listRoot(copy);
}

it('a single server continues with the intact part of a log that has no snapshot, and ends its sessions', async () => {
  const cluster = await start('--size', '1', '--set', 'preAllocSize=64');
  const holder = await takeLock(cluster);
  await createZnode(cluster, '/second', 'precious');
  await succeed(['cluster', 'stop', name]);
  await changeFiles(`rm /data/version-2/snapshot.*; ${DAMAGE_SECOND}`, ...containers(1));
  expect(await recover(holder, ...accept())).toMatch(/Member 1 has files that may contain other writes.*-1-old-/);
  expect(await listRoot()).toEqual(['first']);
  const backup = await zkd(['cluster', 'backup', fileOf('after.tar.gz'), '--cluster', name]);
  expect([backup.exitCode, backup.stderr]).toEqual([0, expect.not.stringContaining('Warning')]);
});

for (const command of ['rescue', 'up'])
  itInSoak(`${command} prefers snapshots without logs to an outdated member`, async () => {
    const cluster = await start('--set', 'snapCount=100');
    await succeed(['cluster', 'stop', name, '--member', '1']);
    await expect.poll(async () => (await fetchStatus(name)).cluster.leader).not.toBeNull();
    const holder = await takeLock(cluster);
    for (let count = 0; count < 400; count += 1) await holder.session.create(`/first/${count}`, Buffer.alloc(0));
    await fetchStatus(name);
    await docker('kill', ...containers(2, 3));
    await changeFiles(DAMAGE.logs, ...containers(2, 3));
    const output = await recover(holder, ...(command === 'up' ? accept() : ['rescue', name, '--yes']));
    expect(output).toMatch(/continues with the data of member [23] .*snapshot without logs/);
    for (const member of (await fetchStatus(name)).cluster.members)
      expect(await readFrom(member, '/first/250')).toBe('');
    const backup = await zkd(['cluster', 'backup', fileOf('after.tar.gz'), '--cluster', name]);
    expect(backup.exitCode, backup.stderr).toBe(0);
  });

itInSoak('the snapshot of one member and the logs of another together have all writes', async () => {
  const holder = await takeLock(await start('--set', 'snapCount=100', '--set', 'preAllocSize=512'));
  for (let count = 0; count < 400; count += 1) await holder.session.create(`/first/${count}`, Buffer.alloc(0));
  await succeed(['cluster', 'stop', name]);
  await changeFiles(DAMAGE.emptied, ...containers(1));
  await changeFiles(DAMAGE.logs, ...containers(2));
  await changeFiles('rm /data/version-2/snapshot.* /datalog/version-2/log.100000001', ...containers(3));
  expect(await recover(holder, ...accept())).toContain('the data of member 2 and the logs of member 3');
  for (const member of (await fetchStatus(name)).cluster.members) expect(await readFrom(member, '/first/399')).toBe('');
});

/** Stops member 1 with all data, and lets the others restart without their logs and elect a leader. */
async function restartEmpty(): Promise<{ cluster: Cluster; holder: Awaited<ReturnType<typeof takeLock>> }> {
  const cluster = await start();
  const holder = await takeLock(cluster);
  await fetchStatus(name);
  await docker('stop', '--time', '0', ...containers(1));
  await damage(DAMAGE.logs, ...containers(2, 3));
  await expect
    .poll(async () => JSON.stringify((await fetchStatus(name)).causes), { timeout: 60_000 })
    .toContain('lost');
  return { cluster, holder };
}

itInSoak('a stopped member with all data wins against members that restarted empty in a higher epoch', async () => {
  const { holder } = await restartEmpty();
  expect(await recover(holder, ...accept())).toContain('continues with the data of member 1');
  expect(await listRoot()).toEqual(['first']);
});

for (const [kept, other, keptZnode, otherZnode] of [
  [1, 2, 'first', 'since'],
  [2, 1, 'since', 'first'],
] as const)
  itInSoak(`the user chooses member ${kept} of two histories, and can open the other`, async () => {
    const { cluster, holder } = await restartEmpty();
    await createZnode(cluster, '/since', 'precious');
    const { suggestions } = await expectFailure(['cluster', ...accept()], { ...REFUSED, messageParts: ['histories'] });
    const [firstStep, ...choices] = suggestions;
    expect(firstStep).toContain('uses this ensemble, stop it first');
    const members = choices.map((text) => /--from-member (\d)@0x\w+ --dry-run$/.exec(text)?.[1]);
    expect(members.sort().join()).toMatch(/^1,[23]$/);
    const output = await recover(holder, ...accept('--from-member', String(kept)));
    expect(await listRoot()).toEqual([keptZnode]);
    expect(await openFilesOf(other, output)).toEqual([otherZnode]);
  });

itInSoak('a restore sets aside the files that it cannot back up', async () => {
  const cluster = await start();
  await succeed(['cluster', 'backup', fileOf('first.tar.gz'), '--cluster', name]);
  const holder = await takeLock(cluster);
  await createZnode(cluster, '/second', 'precious');
  await succeed(['cluster', 'down', name]);
  const output = await recover(holder, 'restore', fileOf('first.tar.gz'), name, '--replace', '--accept-data-loss');
  expect(await listRoot()).toEqual(['first']);
  expect(await openFilesOf(3, output)).toEqual(['first', 'second']);
});

for (const flags of [[], ['--ephemeral']])
  itInSoak(`up continues with the data of an observer ${flags.join()}`, async () => {
    const holder = await takeLock(await start('--size', '1', '--observers', '1', ...flags));
    await succeed(['cluster', 'stop', name]);
    await changeFiles(DAMAGE.emptied, ...containers(1));
    expect(await recover(holder, ...accept())).toContain('continues with the data of member 2');
    expect(await listRoot()).toEqual(['first']);
  });

for (const settings of [
  ['--size', '1'],
  ['--size', '3'],
  ['--size', '1', '--ephemeral'],
])
  itInSoak(`tokens keep growing although no data is left (${settings.join(' ')})`, async () => {
    const cluster = await start(...settings);
    const holder = await takeLock(cluster);
    await succeed(['cluster', 'stop', name]);
    await changeFiles(DAMAGE.emptied, ...cluster.members.map(({ container }) => container));
    expect(await recover(holder, ...accept())).toContain('continues with an empty tree');
  });

itInSoak('tokens keep growing each time that an ephemeral server is replaced', async () => {
  const cluster = await start('--size', '1', '--ephemeral');
  for (const heap of ['72m', '80m']) await recover(await takeLock(cluster), ...accept('--heap', heap, '--yes'));
  expect(await listRoot()).toEqual([]);
});

itInSoak('a secure ensemble keeps its keys if the member with the data has lost its own copy', async () => {
  name = ensembles.name();
  await up(name, ...SETTINGS, '--secure');
  await succeed(['cluster', 'user', 'add', 'alice', '--cluster', name, '--out', fileOf('alice')]);
  await succeed(['znode', 'create', '/first', 'precious', '--cluster', name]);
  await succeed(['cluster', 'down', name]);
  await docker(
    'volume',
    'rm',
    ...['1-data', '1-datalog', '2-conf', '3-data', '3-datalog'].map((end) => `zkd-${name}-${end}`),
  );
  const { exitCode, stderr } = await zkd(['cluster', ...accept('--timeout', '2m')]);
  expect([exitCode, stderr]).toEqual([0, expect.not.stringContaining('user add')]);
  expect(await listRoot()).toEqual(['first']);
});
