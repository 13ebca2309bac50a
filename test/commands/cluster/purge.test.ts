import { posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PROGRESS_FILE } from '../../../src/cluster/model/names.js';
import { emptyProgress, formatProgress } from '../../../src/cluster/model/progress.js';
import { observe } from '../../../src/cluster/observe/observe.js';
import type { PurgeResult } from '../../../src/operations/disk/index.js';
import { simulateListings } from '../../fakes/fake-listing.js';
import { flipped } from '../../support/data-files.js';
import {
  putSnapshot,
  removeMember,
  run,
  runJson,
  SNAPSHOT,
  useMemberDisks,
  world,
} from '../../support/fixtures/member-disks.js';
import { runCommand } from '../../support/run-command.js';
import { createBackupWorld } from '../../support/worlds/backup-world.js';
import { describeOwners } from '../../support/worlds/process-owners.js';

useMemberDisks();

const OBSOLETE = ['snapshot.0', 'snapshot.10', 'log.1', 'log.11'];
const KEPT = ['log.21', 'log.31', 'log.41', 'snapshot.22', 'snapshot.32', 'snapshot.42'];

function listFiles(id: number): string[] {
  const paths = [...world.engine.container(`zkd-zk-${id}`).files.files('/').keys()];
  return paths
    .map((path) => posix.basename(path))
    .filter((name) => /^(snapshot|log)\.\w+$/.test(name))
    .sort();
}

describe('cluster purge', () => {
  it('prefers a name to ZKD_CONNECT', async () => {
    const options = { env: { ZKD_CONNECT: 'other:2181' } };
    expect(await run('purge', ['--yes'], options)).toMatchObject({ exitCode: 0 });
    expect(listFiles(1)).toEqual(KEPT);
  });

  it('keeps ten snapshots by default, as the members do', async () => {
    const { keep } = await runJson<PurgeResult>('purge', '--dry-run');
    const withDefaults = await runCommand('cluster:purge', ['zk', '--dry-run', '--json'], await createBackupWorld());
    expect([keep, JSON.parse(withDefaults.stdout)]).toMatchObject([3, { keep: 10 }]);
  });

  it('prints no commands for the address of a member, and suggests the name of its ensemble', async () => {
    const { stdout, stderr, exitCode } = await runCommand(
      'cluster:purge',
      ['--connect', '127.0.0.1:2181', '--dry-run'],
      world,
    );
    expect({ stdout, exitCode }).toEqual({ stdout: '', exitCode: 2 });
    expect(stderr).toMatch(/zkd cluster purge zk --dry-run$/m);
  });

  it('purges running and stopped members, reports the lost history, and is safe to repeat', async () => {
    await run('stop', ['--member', '2']);
    expect(await runJson<PurgeResult>('purge', '--yes')).toMatchObject({
      exitCode: 0,
      members: [{ removed: OBSOLETE }, { removed: OBSOLETE }, { removed: OBSOLETE }],
      lostHistory: { changes: { from: '2023-11-14T22:13:14.000Z', until: '2023-11-14T22:13:46.000Z' } },
    });
    expect([1, 2, 3].map(listFiles)).toEqual([KEPT, KEPT, KEPT]);
    expect(await runJson<PurgeResult>('purge')).toMatchObject({ exitCode: 0, changed: false });
  });

  it('counts neither a half-written snapshot nor one with a wrong checksum', async () => {
    putSnapshot(1, '42', SNAPSHOT.subarray(0, 40));
    putSnapshot(1, '32', flipped(SNAPSHOT, 800));
    const { stderr } = await run('purge', ['--keep', '2', '--yes']);
    expect(listFiles(1)).toEqual(['log.1', 'log.11', 'snapshot.10', ...KEPT].sort());
    expect(stderr).toContain('member 1: snapshot.32 is damaged');
  });

  it('skips a member whose oldest kept snapshot changes during the prompt', async () => {
    const answer = (): boolean => {
      putSnapshot(1, '22', SNAPSHOT.subarray(0, 40));
      return true;
    };
    expect(await run('purge', [], { tty: true, answer })).toMatchObject({ exitCode: 9 });
    expect([listFiles(1).length, listFiles(2)]).toEqual([10, KEPT]);
  });

  it('does not create the volume of a member that has lost it', async () => {
    await removeMember(2);
    expect(await runJson<PurgeResult>('purge', '--yes')).toMatchObject({ exitCode: 9, changed: true });
    expect(await world.engine.listVolumes({ names: ['zkd-zk-2-data'] })).toEqual([]);
  });

  it('removes nothing after a loss that has not been accepted', async () => {
    simulateListings(world.engine);
    const { record } = await observe(world.engine, 'zk');
    const progress = { ...emptyProgress(record?.ensemble ?? '', 99), loss: { member: 1, zxid: null } };
    world.put('zkd-zk-1', PROGRESS_FILE, formatProgress(progress));
    expect(await run('purge', ['--yes'])).toMatchObject({ exitCode: 12 });
    expect(listFiles(1)).toHaveLength(10);
  });

  it.each(['before the purge', 'during the prompt'])('removes nothing if a recovery starts %s', async (when) => {
    const { running } = await describeOwners(world.engine);
    const startRecovery = () =>
      world.engine.createVolume('zkd-zk.recovery', { 'zkd.cluster': 'zk', 'zkd.recovery': running });
    if (when === 'before the purge') await startRecovery();
    const answer = async (): Promise<boolean> => {
      if (when === 'during the prompt') await startRecovery();
      return true;
    };
    expect(await run('purge', [], { tty: true, answer })).toMatchObject({ exitCode: 4 });
    expect([1, 2, 3].map((id) => listFiles(id).length)).toEqual([10, 10, 10]);
  });

  it('rejects fewer than two snapshots', async () => {
    const { exitCode, stderr } = await run('purge', ['--keep', '1', '--yes']);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/--keep "1".* from 2\b/)]);
    expect([1, 2, 3].map((id) => listFiles(id).length)).toEqual([10, 10, 10]);
    expect(await run('purge', ['--keep', '2', '--yes'])).toMatchObject({ exitCode: 0 });
  });
});
