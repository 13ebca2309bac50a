/** A backup never removes or replaces the only copy of lost data. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { endArchive } from '../../../src/operations/backup/archive.js';
import { formatManifest, MANIFEST_NAME } from '../../../src/operations/data/formats/manifest.js';
import { readBackup, type BackupManifest } from '../../../src/operations/data/index.js';
import { writeBackupFile } from '../../../src/operations/backup/index.js';
import { PROGRESS_FILE } from '../../../src/cluster/model/names.js';
import { formatProgress } from '../../../src/cluster/model/progress.js';
import type { FakeCall } from '../../fakes/fake-engine.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { simulateListings } from '../../fakes/fake-listing.js';
import { isListing } from '../../fakes/intercepted-engine.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createBackupWorld, useFolder, type BackupWorld } from '../../support/worlds/backup-world.js';

useFakeHostPorts();
useQuickTime();
const inFolder = useFolder();

const LOSS = { committedZxid: '0x100000005', recordedAt: '2001-01-01T00:00:00.000Z' };
const MEMBERS = ['zkd-zk-1', 'zkd-zk-2', 'zkd-zk-3'];

let world: BackupWorld;
let folder: string;
let current: BackupManifest;
beforeEach(async () => {
  world = await createBackupWorld();
  simulateListings(world.engine);
  // The members report the last zxid of their logs.
  world.zooKeeper.commit('zk', 6);
  folder = await mkdtemp(inFolder('nightly-'));
  current = await world.backUp(inFolder('current.tar.gz'), { verify: false });
});

const nameOf = (year: number): string => `zk-${year}0101T000000Z.tar.gz`;
const nightly = (keep = 1): string[] => ['--dir', folder, '--keep', String(keep)];

/** Writes a backup without data, which differs from one of the current ensemble in these fields. */
async function putBackup(year: number, fields: Partial<BackupManifest> = {}): Promise<void> {
  const content = formatManifest({ ...current, files: [], ...fields });
  await writeBackupFile(join(folder, nameOf(year)), endArchive({ name: MANIFEST_NAME, content }));
}

function recordLoss(): void {
  const progress = formatProgress({
    version: 1,
    ensemble: current.ensembleId ?? '',
    revision: 100,
    recordedAt: LOSS.recordedAt,
    members: { 1: { zxid: LOSS.committedZxid, snapshot: null, logs: [], process: 'a' } },
    loss: { member: 1, zxid: '0x0' },
  });
  for (const member of MEMBERS) world.put(member, PROGRESS_FILE, progress);
}

async function expectRetention(keep: number, removed: number[], kept: [year: number, reason: string][]): Promise<void> {
  const expected = {
    removed: removed.map(nameOf),
    kept: kept.map(([year, reason]) => ({ file: nameOf(year), reason: expect.stringContaining(reason) as string })),
  };
  const before = await readdir(folder);
  expect((await runJson('cluster:backup', [...nightly(keep), '--dry-run'], world)).document).toMatchObject(expected);
  expect(await readdir(folder)).toEqual(before);
  expect((await runJson('cluster:backup', nightly(keep), world)).document).toMatchObject(expected);
  const after = await readdir(folder);
  expect(before.filter((name) => name.startsWith('zk-') && !after.includes(name))).toEqual(expected.removed.toSorted());
}

describe('--keep', () => {
  it("removes the ensemble's oldest backups, also those of earlier releases and of a wrong clock", async () => {
    await putBackup(2001, { ensembleId: undefined, zxid: '0x3' });
    for (const year of [2002, 2003, 2999]) await putBackup(year);
    await writeFile(join(folder, 'zk-two-20010101T000000Z.tar.gz'), '');
    await expectRetention(2, [2002, 2001, 2999], []);
  });

  it.each<[string, Partial<BackupManifest>, Partial<BackupManifest>]>([
    ['the ensemble was created again', { ensembleId: 'earlier' }, {}],
    ['the ensemble went back', { zxid: '0x100000009' }, {}],
    ['the ensemble lost writes', {}, { unacceptedLoss: LOSS }],
  ])('keeps the last backup before %s', async (reason, before, after) => {
    for (const year of [2001, 2002]) await putBackup(year, before);
    for (const year of [2003, 2004]) await putBackup(year, after);
    await expectRetention(1, [2004, 2003, 2001], [[2002, reason]]);
  });

  it('keeps the last backup before a jump of the epoch, but not before ordinary elections', async () => {
    const epochs = { 2001: 1n, 2002: 40n, 2003: 1040n };
    for (const [year, epoch] of Object.entries(epochs))
      await putBackup(Number(year), { zxid: `0x${(epoch << 32n).toString(16)}` });
    await expectRetention(2, [2001], [[2002, 'a restore, a rescue or an accepted loss']]);
  });

  it('also keeps the last verified backup before a loss', async () => {
    for (const year of [2001, 2002]) await putBackup(year, { ensembleId: 'earlier', znodes: 12 });
    for (const year of [2003, 2004]) await putBackup(year, { ensembleId: 'earlier', znodes: null });
    const kept: [number, string][] = [
      [2004, 'created again'],
      [2002, 'created again'],
    ];
    await expectRetention(1, [2003, 2001], kept);
  });

  it('still keeps a backup when the later ones no longer show the loss, until the user removes it', async () => {
    await putBackup(2001, { zxid: '0x5' });
    await putBackup(2002, { zxid: '0x2' });
    await expectRetention(1, [2002], [[2001, 'went back from 0x5 to 0x2']]);
    const { stdout } = await runCommand('cluster:backup', nightly(), world);
    expect(stdout).toContain(`kept ${nameOf(2001)}: it is the last backup before the ensemble went back`);
    await rm(join(folder, nameOf(2001)));
    await runCommand('cluster:backup', nightly(), world);
    expect(await readdir(folder)).toHaveLength(1);
  });

  it('keeps a backup that it cannot read, and compares the others across it', async () => {
    await putBackup(2001, { ensembleId: 'earlier' });
    await writeFile(join(folder, nameOf(2002)), 'damaged');
    await putBackup(2003, { version: 99 });
    const kept: [number, string][] = [
      [2001, 'created again'],
      [2003, 'newer'],
      [2002, 'damaged'],
    ];
    await expectRetention(1, [], kept);
  });
});

describe('a backup during a loss that is not accepted', () => {
  it('warns even with --quiet, and keeps the last backup before the loss', async () => {
    await putBackup(2001);
    await putBackup(2002, { unacceptedLoss: LOSS });
    expect(await runCommand('cluster:backup', [inFolder('quiet.tar.gz'), '--quiet'], world)).toMatchObject({
      stderr: '',
    });
    recordLoss();
    const { stderr, exitCode } = await runCommand('cluster:backup', [inFolder('new.tar.gz'), '--quiet'], world);
    expect(exitCode).toBe(0);
    expect(stderr).toMatch(/^Warning: .*lost writes.*0x100000005/);
    await expectRetention(1, [2002], [[2001, 'lost writes']]);
  });

  it('records the loss, which inspect and restore show', async () => {
    recordLoss();
    const file = join(folder, 'zk.tar.gz');
    expect(await world.backUp(file)).toMatchObject({ unacceptedLoss: LOSS });
    expect((await runCommand('cluster:backup:inspect', [file], world)).stdout).toMatch(/^data loss: .*0x100000005/m);
    await world.restore({ file, name: 'copy', dryRun: true });
    expect(world.progressLines.join()).toContain('When this backup was made, ensemble "zk" had lost writes');
  });

  it('sets the backup that it replaces aside, once', async () => {
    const file = join(folder, 'zk.tar.gz');
    await world.backUp(file);
    const good = await readFile(file);
    recordLoss();
    await runCommand('cluster:backup', [file], world);
    await runCommand('cluster:backup', [file], world);
    const [copy = '', ...others] = (await readdir(folder)).sort();
    expect(copy).toMatch(/^zk-before-loss-/);
    expect(others).toEqual(['zk.tar.gz']);
    expect(await readFile(join(folder, copy))).toEqual(good);
    expect(await readBackup(file)).toMatchObject({ unacceptedLoss: LOSS });
  });
});

it('a secret that zkd 0.11.0 has stored as text stays in the backup, and out of the output', async () => {
  const custom = { set: { 'api.key': 'hunter2' }, javaOptions: '-Ddb.pw=hunter2 -Dx.password=other -Da=1' };
  for (const name of MEMBERS) {
    const { labels = {} } = world.engine.container(name).spec;
    const settings: unknown = { ...JSON.parse(labels['zkd.settings'] ?? ''), ...custom };
    Object.assign(labels, { 'zkd.settings': JSON.stringify(settings) });
  }
  const file = join(folder, 'zk.tar.gz');
  const results = [
    await runCommand('cluster:backup', [file, '--no-verify', '--json'], world),
    await runCommand('cluster:backup:inspect', [file, '--json'], world),
    await runCommand('cluster:restore', [file, 'copy', '--dry-run', '--json'], world),
  ];
  expect((await readBackup(file)).settings.set).toEqual({ 'api.key': 'hunter2' });
  for (const { stdout, stderr } of results) {
    expect(stdout, stderr).toContain('api.key');
    expect(stdout + stderr).not.toContain('hunter2');
  }
  expect(results.at(-1)?.stderr).toContain('--java-options -Ddb.pw. Also repeat the other Java options: -Da=1');
});

describe('the check of the files before a backup', () => {
  const backUp = () => runJson('cluster:backup', [join(folder, 'zk.tar.gz'), '--no-verify'], world);
  const recordOf = (member: string): string =>
    world.engine.container(member).files.get(PROGRESS_FILE)?.content?.toString() ?? '';

  /** Runs a backup, and returns the member that it has copied and those whose files it has listed. */
  async function traceBackup(): Promise<{ readonly copied: unknown; readonly listed: string[] }> {
    const firstCall = world.engine.calls.length;
    expect(await backUp()).toMatchObject({ exitCode: 0 });
    const calls = world.engine.calls.slice(firstCall);
    const containerOf = ({ args }: FakeCall): string => world.engine.container(String(args[0])).name;
    const shells = calls.filter(({ method }) => method === 'attachExec').map(containerOf);
    const listed = calls.filter(({ method, args }) => isListing(method, args)).map(containerOf);
    return { copied: shells.at(-1), listed: [...new Set(listed)].sort() };
  }

  function editListing(member: string, edit: (listing: string) => string): void {
    const { onExec } = world.engine;
    world.engine.onExec = async (container, options) => {
      const result = (await onExec?.(container, options)) ?? {};
      const isEdited = container.name === member && isListing('exec', [container.id, options]);
      return isEdited ? { stdout: Buffer.from(edit(String(result.stdout))) } : result;
    };
  }

  const withoutSnapshot = (listing: string): string => listing.replace('file snapshot.0\n', '');

  beforeEach(async () => {
    await backUp();
  });

  it('covers only the copied member, but all members get the new record', async () => {
    const before = recordOf('zkd-zk-3');
    expect(await traceBackup()).toEqual({ copied: 'zkd-zk-1', listed: ['zkd-zk-1'] });
    expect(recordOf('zkd-zk-3')).not.toBe(before);
    expect(new Set(MEMBERS.map(recordOf)).size).toBe(1);
  });

  it('covers all members if that member has restarted', async () => {
    editListing('zkd-zk-1', (listing) => listing.replace('process a', 'process b'));
    expect(await traceBackup()).toEqual({ copied: 'zkd-zk-1', listed: MEMBERS });
  });

  it('covers all members if a leader was elected since the record, because it may have lost writes', async () => {
    for (const member of MEMBERS) world.put(member, PROGRESS_FILE, recordOf(member).replaceAll('"0x10000000', '"0x'));
    expect(await traceBackup()).toEqual({ copied: 'zkd-zk-1', listed: MEMBERS });
  });

  it('selects another member if files are missing', async () => {
    editListing('zkd-zk-1', withoutSnapshot);
    expect(await traceBackup()).toEqual({ copied: 'zkd-zk-2', listed: MEMBERS });
  });

  it('also covers each member that is tried after a failed copy', async () => {
    world.engine.container('zkd-zk-1').files.delete('/data/version-2/snapshot.0');
    editListing('zkd-zk-2', withoutSnapshot);
    expect(await traceBackup()).toEqual({ copied: 'zkd-zk-3', listed: MEMBERS });
  });
});

describe('a backup', () => {
  it('records the progress, so that a later loss of its writes is noticed', async () => {
    for (const member of MEMBERS) world.engine.container(member).files.delete(PROGRESS_FILE);
    await runCommand('cluster:backup', nightly(), world);
    expect(world.engine.container('zkd-zk-1').files.get(PROGRESS_FILE)?.content?.toString()).toContain(
      '"logs":["log.100000001"]',
    );
  });
});

describe('--member', () => {
  it('selects the member that is copied, even the leader', async () => {
    for (const id of ['1', '2', '3']) {
      const { stderr } = await runCommand('cluster:backup', ['--dir', folder, '--no-verify', '--member', id], world);
      expect(stderr).toContain(`the data of member ${id}`);
    }
  });

  it('rejects an id that the ensemble does not have', async () => {
    expect((await runCommand('cluster:backup', ['--dir', folder, '--member', '4'], world)).exitCode).toBe(3);
  });
});

it('a failed restore does not suggest "cluster up", which would create the ensemble without its data', async () => {
  world.zooKeeper.setMisbehaviour('zkd-copy-2', { probeFailure: 'port-closed' });
  const args = [inFolder('current.tar.gz'), 'copy', '--timeout', '5s'];
  const { exitCode, stderr } = await runCommand('cluster:restore', args, world);
  expect([exitCode, stderr]).toEqual([7, expect.stringContaining('Run the same command with --keep-on-failure')]);
  expect(stderr).not.toContain('zkd cluster up');
});
