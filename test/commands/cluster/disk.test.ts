/** `cluster df` and `cluster purge`. */
import { posix } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { beforeEach, describe, expect, it } from 'vitest';
import { emptyProgress, formatProgress, PROGRESS_FILE } from '../../../src/cluster/model/progress.js';
import { observe } from '../../../src/cluster/observe/observe.js';
import type { DiskUsage, PurgeResult } from '../../../src/operations/disk/index.js';
import { MIB } from '../../../src/runtime/bytes.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { simulateListings } from '../../fakes/fake-listing.js';
import { flipped, logOf, snapshotOf } from '../../support/data-files.js';
import { runCommand, type RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { createBackupWorld, type BackupWorld } from '../../support/worlds/backup-world.js';
import { ExternalServers } from '../../support/worlds/external-servers-world.js';
import { describeOwners } from '../../support/worlds/process-owners.js';

useFakeHostPorts();

const SNAPSHOT = snapshotOf('tree');
const OBSOLETE = ['snapshot.0', 'snapshot.10', 'log.1', 'log.11'];
const KEPT = ['log.21', 'log.31', 'log.41', 'snapshot.22', 'snapshot.32', 'snapshot.42'];

let world: BackupWorld;
const putSnapshot = (id: number, zxid: string, content: Buffer): void =>
  world.put(`zkd-zk-${id}`, `/data/version-2/snapshot.${zxid}`, content);

beforeEach(async () => {
  world = await createBackupWorld();
  for (const id of [1, 2, 3]) {
    for (const zxid of ['10', '22', '32', '42']) putSnapshot(id, zxid, SNAPSHOT);
    for (const first of [0x1n, 0x11n, 0x21n, 0x31n, 0x41n])
      world.put(`zkd-zk-${id}`, `/datalog/version-2/log.${first.toString(16)}`, logOf(first, 16));
  }
});

function listFiles(id: number): string[] {
  const paths = [...world.engine.container(`zkd-zk-${id}`).files.files('/').keys()];
  return paths
    .map((path) => posix.basename(path))
    .filter((name) => /^(snapshot|log)\.\w+$/.test(name))
    .sort();
}

const run = (verb: string, args: string[], options?: RunOptions) =>
  runCommand(`cluster:${verb}`, ['zk', ...args], world, options);

async function runJson<Result>(verb: string, ...args: string[]): Promise<Result & { exitCode: number }> {
  const { stdout, exitCode } = await run(verb, [...args, '--json']);
  return { ...(JSON.parse(stdout) as Result), exitCode };
}

async function removeMember(id: number): Promise<void> {
  await world.engine.removeContainer(`zkd-zk-${id}`, { force: true });
  await world.engine.removeVolume(`zkd-zk-${id}-data`);
}

describe('cluster df', () => {
  it('does not count the preallocated part of a log', async () => {
    world.put('zkd-zk-1', '/datalog/version-2/log.41', Buffer.concat([logOf(0x41n, 16), Buffer.alloc(MIB)]));
    const [padded, plain] = (await runJson<DiskUsage>('df')).members;
    expect(padded?.logs).toMatchObject({ count: 5, usedBytes: plain?.logs?.usedBytes });
    expect(padded?.logs?.sizeBytes).toBeGreaterThan(MIB);
  });

  it('reports what a purge then reclaims', async () => {
    const { members } = await runJson<DiskUsage>('df');
    const purged = await runJson<PurgeResult>('purge', '--yes');
    expect(members[0]?.reclaimableBytes).toBeGreaterThan(0);
    expect(members[0]?.reclaimableBytes).toBe(purged.members[0]?.reclaimedBytes);
  });

  it('measures an ensemble that is down, and leaves no container behind', async () => {
    await run('down', []);
    const { members } = await runJson<DiskUsage>('df');
    expect(members.map(({ snapshots }) => snapshots?.count)).toEqual([5, 5, 5]);
    expect(await world.engine.listContainers({})).toEqual([]);
  });

  it('shows unknown values for a member without a volume, and exits with 9', async () => {
    await removeMember(2);
    const { stdout, stderr, exitCode } = await run('df', []);
    expect(stdout).toMatch(/^2( +unknown){5}$/m);
    expect(stderr).toContain('member 2: it has no data volume');
    expect(exitCode).toBe(9);
  });

  it(
    'reads other servers through --exec-via, and does not show files that it cannot list as absent',
    { tags: ['linux'] },
    async () => {
      const servers = await ExternalServers.create();
      await servers.replaceProgram('zk2', 'stat', 'echo "stat: Permission denied" >&2');
      const args = ['--connect', servers.connect, '--exec-via', servers.execVia, '--json'];
      const { stdout, exitCode } = await servers.run('cluster:df', args);
      expect((JSON.parse(stdout) as DiskUsage).members).toMatchObject([
        { address: 'zk1:2181', snapshots: { count: 1 }, logs: { count: 1 }, reclaimableBytes: 0, disks: [{}] },
        { snapshots: null, error: expect.stringContaining('Permission denied') as string },
        { error: null },
      ]);
      expect(exitCode).toBe(9);
    },
  );
});

describe('cluster purge', () => {
  it('ignores ZKD_CONNECT, with and without a name', async () => {
    const options = { env: { ZKD_CONNECT: 'other:2181' } };
    const withoutName = await runCommand('cluster:purge', ['--dry-run'], world, options);
    expect(withoutName.stdout).toContain('zk: would remove');
    expect(await run('purge', ['--yes'], options)).toMatchObject({ exitCode: 0 });
    expect(listFiles(1)).toEqual(KEPT);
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
    expect(await run('purge', ['--keep', '1', '--yes'])).toMatchObject({ exitCode: 2 });
  });
});

it.each(['df', 'purge'])('an interrupted %s exits only after all its temporary containers are gone', async (verb) => {
  const { engine } = world;
  for (const id of [1, 2, 3]) await engine.stopContainer(`zkd-zk-${id}`);
  const send = signalsFromNow();
  const start = engine.startContainer.bind(engine);
  let starts = 0;
  engine.startContainer = async (id) => {
    starts += 1;
    // The engine takes longer for the other containers.
    if (starts === 1) send('SIGINT');
    else await setTimeout(300);
    return start(id);
  };
  expect(await run(verb, [])).toMatchObject({ exitCode: 130 });
  expect([starts, await engine.listContainers({ 'zkd.used-by': true })]).toEqual([3, []]);
});
