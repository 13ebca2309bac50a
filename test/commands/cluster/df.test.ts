import { describe, expect, it } from 'vitest';
import type { DiskUsage, PurgeResult } from '../../../src/operations/disk/index.js';
import { MIB } from '../../../src/runtime/bytes.js';
import { logOf } from '../../support/data-files.js';
import { removeMember, run, runJson, useMemberDisks, world } from '../../support/fixtures/member-disks.js';
import { ExternalServers } from '../../support/worlds/external-servers-world.js';

useMemberDisks();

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
