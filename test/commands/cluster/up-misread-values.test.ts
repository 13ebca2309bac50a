/** Every way to pass a setting rejects a new value that ZooKeeper would replace. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { logOf, snapshotOf, stepsOf, writeFolder } from '../../support/data-files.js';
import { createBackupWorld, useFolder } from '../../support/worlds/backup-world.js';

const inFolder = useFolder();

useFakeHostPorts();

async function expectRejection(argv: readonly string[]): Promise<void> {
  const world = createWorld();
  const before = await world.inventory();
  const { stderr, exitCode } = await runCommand('cluster:up', ['zk', '--size', '1', ...argv], world);
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(/jute\.maxbuffer.*write 4194304$/m);
  expect(await world.inventory()).toEqual(before);
}

describe('cluster up with jute.maxbuffer=4M', () => {
  it.each([
    ['--set', 'jute.maxbuffer=4M'],
    ['--java-options', '-Djute.maxbuffer=4M'],
    ['--env', 'JVMFLAGS=-Djute.maxbuffer=4M'],
  ])('exits with 2 for %s', async (flag, value) => {
    await expectRejection([`${flag}=${value}`]);
  });

  it.each([
    ['--file', 'set:\n  jute.maxbuffer: 4M\n'],
    ['--zoo-cfg', 'jute.maxbuffer=4M\n'],
  ])('exits with 2 for %s', async (flag, text) => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-settings-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, 'settings');
    await writeFile(file, text);
    await expectRejection([flag, file]);
  });
});

it('cluster run rejects it, too', async () => {
  const { stderr, exitCode } = await runCommand('cluster:run', ['zk', '--set', 'enforceQuota=yes'], createWorld());
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('write true')]);
});

it('a restore rejects it, unless the ensemble has it already', async () => {
  const world = await createBackupWorld();
  const files = { 'snapshot.0': snapshotOf(''), 'log.1': logOf(1n, [stepsOf(1n).create('/a', '')]) };
  const name = await writeFolder(inFolder('data'), files);
  const set = { enforceQuota: 'yes' };
  const from = { places: [{ kind: 'dir', name } as const] };
  const settings = (inherited: object) => ({ ...inherited, set });
  const restore = () => world.restore({ from, replace: true, folder: inFolder('.'), dryRun: true, settings });
  await expect(restore()).rejects.toThrow('write true');
  await world.up({ explicitSettings: { set } });
  expect(await restore()).toMatchObject({ dryRun: true });
});

it('a stored value blocks nothing, even if it is passed again or a change of it is undone', async () => {
  const world = createWorld();
  await world.up({ explicitSettings: { size: 1, set: { enforceQuota: 'yes' } } });
  const up = (...argv: string[]) => runJson('cluster:up', ['zk', '--yes', ...argv], world);
  expect((await up()).document).toMatchObject({ changed: false });
  expect((await up('--set', 'enforceQuota=yes')).document).toMatchObject({ changed: false });
  expect((await up('--set', 'enforceQuota=on')).exitCode).toBe(2);
  expect((await up('--set', 'enforceQuota=true')).exitCode).toBe(0);
  expect((await up('--set', 'enforceQuota=yes')).exitCode).toBe(0);
});
