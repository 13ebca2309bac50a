/** Dry runs and rejections of the commands that operate an ensemble leave the engine and local files as they are. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { listUsers } from '../../../../src/cluster/index.js';
import { partitionLabels } from '../../../../src/cluster/model/fault.js';
import { partitionContainerName } from '../../../../src/cluster/model/names.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createBackupWorld, useFolder } from '../../../support/worlds/backup-world.js';
import { createWorld, TEST_IMAGE, type World } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();
const inFolder = useFolder();

const DRY_RUN = { env: { ZKD_DRY_RUN: 'true' } };

async function runningWorld(secure = false): Promise<World> {
  const world = createWorld();
  await world.up({ explicitSettings: { secure }, timeoutMs: 20_000 });
  return world;
}

describe('a dry run', () => {
  it.each([
    ['cluster:up', []],
    ['cluster:run', ['--', 'true']],
  ])('of %s shows the image and the settings of a new ensemble, but no secret', async (id, child) => {
    const settings = ['--set', 'snapCount=500', '--java-options=-Dmy.password=hunter2'];
    const argv = ['--image', TEST_IMAGE, ...settings, ...child];
    const { stderr } = await runCommand(id, argv, createWorld(), DRY_RUN);
    for (const text of [`image: ${TEST_IMAGE}`, 'heap: 256m', 'snapCount=500']) expect(stderr).toContain(text);
    const { stdout } = await runCommand(id, ['--json', ...argv], createWorld(), DRY_RUN);
    expect(JSON.parse(stdout)).toMatchObject({ settings: { image: TEST_IMAGE, size: 3 } });
    expect(stdout + stderr).not.toContain('hunter2');
  });

  it('of down lists the containers that would be disconnected', async () => {
    const world = await runningWorld();
    await world.runInContainer('zkd-zk');
    world.engine.ownContainer = undefined;
    const before = await world.inventory();
    const { stdout } = await runCommand('cluster:down', ['zk', '--force'], world, DRY_RUN);
    expect(stdout).toBe(
      'disconnect container ci\nremove network zkd-zk\nzk: would remove zkd-zk-1, zkd-zk-2, zkd-zk-3\n',
    );
    expect(await world.inventory()).toEqual(before);
  });

  it('of backup lists the old backups that the real run then removes', async () => {
    const world = await createBackupWorld();
    const folder = inFolder('nightly');
    const old = ['zk-20200101T000000Z.tar.gz', 'zk-20200102T000000Z.tar.gz'];
    await mkdir(folder);
    for (const name of old) await writeFile(join(folder, name), '');
    const argv = ['--dir', folder, '--keep', '2'];
    const { stdout } = await runCommand('cluster:backup', argv, world, DRY_RUN);
    expect(stdout).toContain(`would be written (on ensemble "zk")\nwould remove ${old[0]}\n`);
    expect(await readdir(folder)).toEqual(old);
    const { document } = await runJson('cluster:backup', argv, world);
    expect(document).toMatchObject({ removed: [old[0]], dryRun: false });
    expect(await readdir(folder)).toEqual([old[1], expect.any(String)]);
  });

  it('of backup fails like the real run if the file cannot be written', async () => {
    const world = await createBackupWorld();
    expect((await runCommand('cluster:backup', [inFolder('')], world, DRY_RUN)).exitCode).toBe(2);
    expect((await runCommand('cluster:backup', [inFolder('no/zk.tar.gz')], world, DRY_RUN)).exitCode).toBe(1);
  });

  it('of logs --export keeps the earlier export', async () => {
    const world = await runningWorld();
    const folder = inFolder('export');
    await runCommand('cluster:logs', ['--export', folder], world);
    const files = await readdir(folder);
    const { stdout } = await runCommand('cluster:logs', ['--export', folder, '--member', '1'], world, DRY_RUN);
    expect(stdout).toBe(`remove the earlier export in ${folder}\nzk: would write an export into ${folder}\n`);
    expect(await readdir(folder)).toEqual(files);
  });

  it('of user add and user rm keeps the keys and the users', async () => {
    const world = await runningWorld(true);
    const out = inFolder('users');
    const add = ['alice', '--out', out];
    expect((await runJson('cluster:user:add', add, world, DRY_RUN)).document).toMatchObject({ dryRun: true });
    expect(existsSync(out)).toBe(false);
    await runCommand('cluster:user:add', add, world);
    const files = await readdir(join(out, 'alice'));
    const renewal = await runCommand('cluster:user:add', [...add, '--renew'], world, DRY_RUN);
    expect(renewal.stdout).toContain(`replace the key and settings in ${out}/alice`);
    const removal = await runCommand('cluster:user:rm', ['alice'], world, DRY_RUN);
    expect(removal.stdout).toContain('alice: would lose 1 certificate (on ensemble "zk")');
    expect(removal.stderr).not.toContain('--yes');
    expect(await readdir(join(out, 'alice'))).toEqual(files);
    expect(await listUsers(world.engine, 'zk')).toHaveLength(1);
  });
});

describe('a rejected command', () => {
  it('backup creates no folder', async () => {
    const argv = ['--cluster', 'other', '--dir', inFolder('unused')];
    expect((await runCommand('cluster:backup', argv, createWorld())).exitCode).toBe(3);
    expect(existsSync(inFolder('unused'))).toBe(false);
  });

  it('drill keeps the earlier report', async () => {
    const report = inFolder('drill.xml');
    await writeFile(report, 'earlier');
    expect((await runCommand('cluster:drill', ['zk', '--junit', report], await runningWorld())).exitCode).toBe(2);
    expect(await readFile(report, 'utf8')).toBe('earlier');
  });

  it('user add writes no key', async () => {
    const world = await runningWorld(true);
    await world.rm({ members: [2, 3], force: true, volumes: true });
    const out = inFolder('rejected');
    expect((await runCommand('cluster:user:add', ['alice', '--out', out], world)).exitCode).toBe(12);
    expect(existsSync(out)).toBe(false);
  });

  it('restart starts no member if the container of another is missing', async () => {
    const world = await runningWorld();
    await world.stop();
    await world.rm({ members: [3] });
    const before = await world.inventory();
    expect((await runCommand('cluster:restart', ['zk'], world)).exitCode).toBe(4);
    expect(await world.inventory()).toEqual(before);
  });

  it('heal ends no partition if the container of a member is missing', async () => {
    const world = await runningWorld();
    await world.rm({ members: [3], force: true });
    const labels = partitionLabels('zk', {
      kind: 'isolate',
      target: '1',
      members: [1],
      until: '2099-01-01T00:00:00.000Z',
    });
    const cut = await world.engine.createContainer({
      name: partitionContainerName('zkd-zk-1'),
      image: TEST_IMAGE,
      labels,
    });
    await world.engine.startContainer(cut);
    const before = await world.inventory();
    expect((await runCommand('cluster:heal', ['zk'], world)).exitCode).toBe(3);
    expect(await world.inventory()).toEqual(before);
  });
});
