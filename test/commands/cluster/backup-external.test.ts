/** `cluster backup` of servers that zkd does not manage. */
import { rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { readBackup } from '../../../src/operations/data/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { flipped, logOf, snapshotOf, stepsOf } from '../../support/data-files.js';
import { createBackupWorld } from '../../support/worlds/backup-world.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { creationsOf, ExternalServers, filesWith, TEST_WRITES } from '../../support/worlds/external-servers-world.js';

useFakeHostPorts();

let servers: ExternalServers;
beforeEach(async () => {
  servers = await ExternalServers.create();
});

const copiedServer = async (...args: string[]): Promise<string | undefined> =>
  (await servers.backUpToFolder(...args)).backup.external?.server;

/** Makes a backup, and gives it the name of one from an earlier year. */
async function backUpIn(year: number): Promise<string> {
  const { file } = await servers.backUpToFolder();
  const name = basename(file).replace(/\d{8}T\d{6}Z/, `${year}0101T000000Z`);
  await rename(file, join(servers.backups, name));
  return name;
}

async function useEngine(): Promise<void> {
  servers.engine = await createBackupWorld();
}

describe('a backup of external servers', () => {
  it('needs no engine, and names the check that it leaves out', async () => {
    const { stdout, stderr } = await servers.backUp(join(servers.folder, 'zk.tar.gz'));
    expect(stdout).toContain('files checked');
    expect(stderr).toContain('did not load them in a temporary server: no container engine is available');
    const { backup } = await servers.backUpToFolder();
    expect(backup).toMatchObject({ zxid: '0x100000005', znodes: null, external: { skippedCheck: { check: 'load' } } });
  });

  it('pulls no image', async () => {
    const world = createWorld();
    world.engine.removeImages();
    servers.engine = world;
    const { backup } = await servers.backUpToFolder();
    expect(backup.external?.skippedCheck?.reason).toContain('does not have the image');
  });

  it('is loaded in a temporary server if there is an engine, unless --no-verify is used', async () => {
    await useEngine();
    expect((await servers.backUpToFolder()).backup).toMatchObject({ znodes: 12, external: { skippedCheck: null } });
    expect((await servers.backUpToFolder('--no-verify')).backup.znodes).toBeNull();
  });

  it('records the version, and the settings that the process or the data shows', async () => {
    await servers.setFacts('heap=2G', 'jute.maxbuffer=4194304', 'digest.enabled=a b', 'file.encoding=UTF-8');
    await servers.setFiles(filesWith([stepsOf(1n).createTtl('/ttl'), ...TEST_WRITES]));
    const { zookeeper, settings } = (await servers.backUpToFolder()).backup;
    expect(zookeeper).toBe('3.8.4');
    expect(settings).toMatchObject({ heapBytes: 2 ** 31, javaOptions: '-Dfile.encoding=UTF-8' });
    expect(settings.set).toEqual({ 'jute.maxbuffer': '4194304', extendedTypesEnabled: 'true' });
  });

  it('records what the server requires of its clients, so that a restore starts no open ensemble', async () => {
    await useEngine();
    await servers.setFacts('enforce.auth.enabled=true', 'secureClientPort=2281');
    const { file, backup } = await servers.backUpToFolder();
    expect(backup).toMatchObject({ version: 3, external: { requirements: ['login', 'tls'] } });
    const refused = await servers.run('cluster:restore', [file, 'copy']);
    expect(refused.exitCode, refused.stderr).toBe(12);
    expect(refused.stderr).toContain('require a login and TLS');
  });

  it('can be written to stdout, and read by znode history', async () => {
    const file = join(servers.folder, 'piped.tar.gz');
    await writeFile(file, (await servers.backUp('-')).bytes);
    const { stdout } = await servers.run('znode:history', ['/b', '--backup', file]);
    expect(stdout).toContain('created /b');
  });

  it('ignores a chroot, and says so', async () => {
    const plain = await backUpIn(2001);
    const args = ['--connect', `${servers.connect}/a`, '--exec-via', servers.execVia, '--dir', servers.backups];
    const { stdout, stderr } = await servers.run('cluster:backup', [...args, '--keep', '1']);
    expect(stderr).toContain('The chroot /a does not limit a backup');
    expect(stdout).toContain(`removed ${plain}`);
  });

  it('uses the servers in ZKD_CONNECT', async () => {
    const env = { ZKD_CONNECT: servers.connect };
    const args = ['--exec-via', servers.execVia, '--dir', servers.backups];
    const { exitCode, stderr } = await servers.run('cluster:backup', args, { env });
    expect(exitCode, stderr).toBe(0);
    const [name = ''] = await servers.listBackups();
    expect((await readBackup(join(servers.backups, name))).external?.name).toBe(servers.connect);
  });

  it('needs no confirmation for a protected remote', async () => {
    const access = ['--connect', servers.connect, '--exec-via', servers.execVia];
    await servers.run('remote:add', ['prod', ...access, '--protect']);
    const { exitCode, stderr } = await servers.run('cluster:backup', ['--cluster', 'prod', '--dir', servers.backups]);
    expect(exitCode, stderr).toBe(0);
    const [name = ''] = await servers.listBackups();
    expect(name).toMatch(/^prod\.[\da-f]{10}-\d{8}T\d{6}Z\.tar\.gz$/);
    expect((await readBackup(join(servers.backups, name))).cluster).toBe('prod-copy');
  });

  it('says how to let zkd reach the files', async () => {
    const args = ['--connect', servers.connect, '--dir', servers.backups];
    const { exitCode, stderr } = await servers.run('cluster:backup', args);
    expect(exitCode).toBe(1);
    expect(stderr.match(/--exec-via/g)).toHaveLength(1);
  });
});

describe('the source of a backup', () => {
  it('is not a server that has no quorum, or keeps its role in a partition', async () => {
    servers.withoutQuorum.add('zk1');
    servers.partitioned.add('zk2');
    expect(await copiedServer()).toBe('zk3:2181');
  });

  it.each([
    ['end before the test write', filesWith(creationsOf('/a'))],
    ['belong to another ZooKeeper with a higher zxid', filesWith(creationsOf('/a'), 0x9_0000_0001n)],
    ['have a damaged snapshot', { ...filesWith(TEST_WRITES), 'snapshot.100000000': flipped(snapshotOf('x'), 400) }],
    ['have a damaged log', { ...filesWith([]), 'log.100000001': flipped(logOf(0x1_0000_0001n, TEST_WRITES), 400) }],
    ['have a gap', { ...filesWith(creationsOf('/a')), 'log.100000005': logOf(0x1_0000_0005n, TEST_WRITES) }],
    [
      'have a snapshot with changes that are in no log',
      { ...filesWith(TEST_WRITES), 'snapshot.100000000': snapshotOf('x', { mzxid: 0x1_0000_0009n }) },
    ],
  ])('is not a server whose files %s', async (_, files) => {
    await servers.setFiles(files, ['zk1']);
    expect(await copiedServer()).toBe('zk2:2181');
  });

  it('may be writing a snapshot', async () => {
    await servers.setFiles({ ...filesWith(TEST_WRITES), 'snapshot.100000001': snapshotOf('x').subarray(0, 50) });
    expect(await copiedServer()).toBe('zk1:2181');
  });

  it('may have finished a snapshot since the test write', async () => {
    const later = { ...filesWith(creationsOf('/c'), 0x1_0000_0004n), 'snapshot.100000004': snapshotOf('x') };
    await servers.setFiles({ ...filesWith(TEST_WRITES), ...later });
    expect(await copiedServer()).toBe('zk1:2181');
  });

  it('is the server that --member selects', async () => {
    expect(await copiedServer('--member', '2')).toBe('zk2:2181');
    expect((await servers.backUp('-', '--member', '4')).exitCode).toBe(3);
  });

  it('is replaced if its shell dies, unless the backup goes to stdout', async () => {
    await servers.replaceProgram('zk1', 'dd', 'printf ZKSN; kill $PPID');
    expect(await copiedServer()).toBe('zk2:2181');
    expect(await servers.backUp('-')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('exited') as string,
    });
  });

  it('does not exist without a quorum, and no file is left', async () => {
    for (const host of ['zk1', 'zk2', 'zk3']) servers.partitioned.add(host);
    const { stdout } = await servers.backUp('--dir', servers.backups, '--json');
    const message = expect.stringContaining('cannot know which one has all acknowledged writes') as string;
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'zookeeper-unavailable', message } });
    expect(await servers.listBackups()).toEqual([]);
  });
});

describe('--keep', () => {
  async function expectRetention(removed: string[], kept: [file: string, reason: string][]): Promise<void> {
    const expected = {
      removed,
      kept: kept.map(([file, reason]) => ({ file, reason: expect.stringContaining(reason) as string })),
    };
    const before = await servers.listBackups();
    expect(await servers.backUpToFolder('--keep', '1', '--dry-run')).toMatchObject(expected);
    expect(await servers.listBackups()).toEqual(before);
    expect(await servers.backUpToFolder('--keep', '1')).toMatchObject(expected);
    expect(await servers.listBackups()).toEqual(expect.arrayContaining(kept.map(([file]) => file)));
  }

  it('removes, without an engine, a backup that the new one continues', async () => {
    await expectRetention([await backUpIn(2001)], []);
  });

  it('keeps the last backup that a server has loaded, until another one is loaded', async () => {
    const withoutEngine = servers.engine;
    await useEngine();
    const older = await backUpIn(2001);
    const newer = await backUpIn(2002);
    servers.engine = withoutEngine;
    await expectRetention([older], [[newer, 'no later backup has been loaded']]);
    await useEngine();
    expect((await servers.backUpToFolder('--keep', '1')).removed).toContain(newer);
  });

  it('keeps the last backup before a rebuild, even if the zxid and the number of znodes have caught up', async () => {
    const older = await backUpIn(2001);
    const newer = await backUpIn(2002);
    await servers.setFiles(filesWith([...creationsOf('/a', '/b'), ...TEST_WRITES], 0x2_0000_0001n));
    await expectRetention([older], [[newer, 'oldest znodes disappeared']]);
  });

  it('keeps the last backup before most znodes were deleted', async () => {
    const name = await backUpIn(2001);
    servers.userZnodes = 4;
    await expectRetention([], [[name, 'fell from 10 to 4']]);
  });

  it('warns about a loss at once, even with --quiet and below the limit', async () => {
    const name = await backUpIn(2001);
    const args = ['--dir', servers.backups, '--keep', '7', '--quiet', '--dry-run'];
    expect((await servers.backUp(...args)).stderr).toBe('');
    servers.userZnodes = 0;
    expect((await servers.backUp(...args)).stderr).toContain(
      `Data may have been lost: ${name} is the last backup before`,
    );
  });

  it('leaves the backups of other ZooKeepers with the same name alone', async () => {
    const own = await backUpIn(2001);
    const managed = 'zk1-2181-20010101T000000Z.tar.gz';
    await writeFile(join(servers.backups, managed), '');
    const args = ['--connect', servers.connect, '--exec-via', `${servers.execVia} env`, '--dir', servers.backups];
    expect((await servers.run('cluster:backup', [...args, '--keep', '1'])).exitCode).toBe(0);
    expect(await servers.listBackups()).toEqual(expect.arrayContaining([own, managed]));
  });
});
