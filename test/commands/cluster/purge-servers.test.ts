/** `cluster purge --dry-run` on servers that zkd does not manage. A real `sh` runs the commands that it prints. */
// @module-tag linux
import { execFile } from 'node:child_process';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ServerPurgeResult } from '../../../src/operations/disk/index.js';
import { flipped, logOf, snapshotOf, START_MS, type Files } from '../../support/data-files.js';
import { ExternalServers } from '../../support/worlds/external-servers-world.js';

type Result = ServerPurgeResult<string> & { readonly exitCode: number };

const zxidOf = (epoch: number, counter: number): bigint => (BigInt(epoch) << 32n) + BigInt(counter);

const snapshot = (epoch: number, counter: number, mzxid = zxidOf(epoch, counter)): Files => ({
  [`snapshot.${zxidOf(epoch, counter).toString(16)}`]: snapshotOf('tree', { mzxid }),
});

const log = (epoch: number, first: number, count = 16): Files => ({
  [`log.${zxidOf(epoch, first).toString(16)}`]: logOf(zxidOf(epoch, first), count),
});

/** Returns a snapshot and a log of 16 writes for each of these counters. */
const periods = (epoch: number, ...counters: number[]): Files =>
  Object.assign({}, ...counters.flatMap((counter) => [snapshot(epoch, counter), log(epoch, counter + 1)])) as Files;

const secondEpoch = (...counters: number[]): Files => ({ ...log(2, 0x01), ...periods(2, ...counters) });

const without = (files: Files, name: string): Files =>
  Object.fromEntries(Object.entries(files).filter(([other]) => other !== name));

const HISTORY = periods(1, 0x00, 0x10, 0x20, 0x30, 0x40);
const OBSOLETE = ['snapshot.100000000', 'snapshot.100000010', 'log.100000001'];

let servers: ExternalServers;

beforeEach(async () => {
  servers = await ExternalServers.create();
  servers.zxid = zxidOf(1, 0x50);
  await servers.setFiles(HISTORY);
});

const run = (...flags: string[]) =>
  servers.run('cluster:purge', ['--connect', servers.connect, '--exec-via', servers.execVia, ...flags]);

async function plan(...flags: string[]): Promise<Result> {
  const { stdout, exitCode } = await run('--dry-run', '--json', ...flags);
  return { ...(JSON.parse(stdout) as ServerPurgeResult<string>), exitCode };
}

const folderOf = (host: string): string => join(servers.folder, host, 'version-2');
const listFiles = async (host: string): Promise<string[]> => (await readdir(folderOf(host))).sort();
const runInShell = (command = ''): Promise<unknown> => promisify(execFile)('sh', ['-c', command]);

describe('cluster purge for other servers', () => {
  it('removes nothing itself, and prints a command that removes exactly the listed files', async () => {
    const { servers: planned, exitCode } = await plan();
    expect(exitCode).toBe(0);
    expect(planned.map(({ removed }) => removed)).toEqual([OBSOLETE, OBSOLETE, OBSOLETE]);
    const all = Object.keys(HISTORY).sort();
    expect(await listFiles('zk1')).toEqual(all);

    await runInShell(planned[0]?.commands[0]);
    expect(await listFiles('zk1')).toEqual(all.filter((name) => !OBSOLETE.includes(name)));
    expect(await listFiles('zk2')).toEqual(all);
  });

  it('reports the history that is lost', async () => {
    const timeOf = (counter: number): string => new Date(START_MS + 1000 * counter).toISOString();
    expect((await plan()).lostHistory.changes).toEqual({ from: timeOf(0x01), until: timeOf(0x11) });
  });

  it('prints a command that removes nothing once the oldest kept snapshot is gone', async () => {
    const { servers: planned } = await plan();
    await rm(join(folderOf('zk1'), 'snapshot.100000020'));
    await expect(runInShell(planned[0]?.commands[0])).rejects.toThrow();
    expect(await listFiles('zk1')).toEqual(expect.arrayContaining(OBSOLETE));
  });

  it('exits with 2 without --dry-run, and suggests it for the same servers', async () => {
    const { stderr, exitCode } = await run('--yes');
    expect(exitCode).toBe(2);
    expect(stderr).toContain(`zkd cluster purge --dry-run --connect ${servers.connect} --exec-via`);
  });

  it("keeps as many snapshots as the servers' autopurge.snapRetainCount", async () => {
    await servers.setFacts('autopurge.snapRetainCount=5');
    expect(await plan()).toMatchObject({ keep: 5, changed: false, exitCode: 0 });
  });

  it('does not count a damaged snapshot as kept', async () => {
    await servers.setFiles({ ...HISTORY, 'snapshot.100000040': flipped(snapshotOf('tree'), 400) }, ['zk1']);
    expect((await plan()).servers[0]?.removed).toEqual(['snapshot.100000000']);
  });
});

describe('cluster purge lists no files of a server', () => {
  async function expectOnlySecondSkipped(error: RegExp): Promise<void> {
    const { servers: planned, exitCode } = await plan();
    expect(planned[1]).toMatchObject({ removed: [], commands: [], error: expect.stringMatching(error) as string });
    expect(planned.map(({ removed }) => removed.length > 0)).toEqual([true, false, true]);
    expect(exitCode).toBe(9);
  }

  it('that it cannot read', async () => {
    await servers.replaceProgram('zk2', 'stat', 'echo "stat: Permission denied" >&2');
    await expectOnlySecondSkipped(/Permission denied/);
  });

  it('that would not restart with all of its data', async () => {
    await servers.setFiles(without(HISTORY, 'log.100000041'), ['zk2']);
    await expectOnlySecondSkipped(/it has reached 0x100000050/);
  });

  it.each(['serves', 'has no quorum'])('that %s, and has the only copy of writes in its old files', async (state) => {
    // The quorum has continued from 0x100000010, and zk2 has followed it.
    const current = { ...periods(1, 0x00), ...secondEpoch(0x10, 0x20, 0x30) };
    await servers.setFiles(current);
    await servers.setFiles({ ...current, ...periods(1, 0x10, 0x20, 0x30), ...snapshot(2, 0x00, zxidOf(1, 0x10)) }, [
      'zk2',
    ]);
    servers.zxid = zxidOf(2, 0x40);
    if (state === 'has no quorum') servers.withoutQuorum.add('zk2');
    await expectOnlySecondSkipped(/writes that the current data does not have/);
  });

  it('that has no quorum, and has later writes than those from which the quorum has continued', async () => {
    await servers.setFiles({ ...periods(1, 0x00), ...secondEpoch(0x10, 0x20, 0x30) });
    await servers.setFiles(periods(1, 0x00, 0x10, 0x20, 0x30, 0x40, 0x50, 0x60, 0x70), ['zk2']);
    servers.zxid = zxidOf(2, 0x40);
    servers.withoutQuorum.add('zk2');
    await expectOnlySecondSkipped(/writes that the current data does not have/);
  });
});

describe('cluster purge, after a failover has dropped a proposal that only one server has,', () => {
  async function setUp(...counters: number[]): Promise<void> {
    const files = { ...periods(1, 0x00, 0x10, 0x20), ...secondEpoch(...counters) };
    await servers.setFiles(files);
    await servers.setFiles({ ...files, ...log(1, 0x21, 17), ...snapshot(2, 0x00, zxidOf(1, 0x30)) }, ['zk2']);
    servers.zxid = zxidOf(2, Math.max(...counters) + 0x10);
  }

  it('keeps the snapshot from which a rescue would load that branch, even with --keep 2', async () => {
    await setUp(0x10);
    const [, second] = (await plan('--keep', '2')).servers;
    expect(second?.keptSnapshots).toEqual(['snapshot.200000000', 'snapshot.200000010']);
    expect(second).toMatchObject({ removed: OBSOLETE, error: null });
  });

  it('warns before it lists that proposal, once it is too old for a rescue', async () => {
    await setUp(0x10, 0x20, 0x30);
    const { stdout, stderr, exitCode } = await run('--dry-run');
    expect(stdout).toContain('zk2:2181: remove 4 snapshots and 3 transaction logs');
    expect(stderr).toMatch(/zk2:2181: .*a failover has dropped/);
    expect(stderr).not.toContain('Warning: zk1:2181');
    expect(exitCode).toBe(0);
  });
});
