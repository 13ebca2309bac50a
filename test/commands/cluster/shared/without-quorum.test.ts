/** `cluster backup`, `znode history` and `doctor` of external servers that have no quorum. */
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { formatLog } from '../../../../src/zookeeper/files/transaction-log.js';
import { logOf, snapshotOf, stepsOf } from '../../../support/data-files.js';
import { creationsOf, ExternalServers, filesWith } from '../../../support/worlds/external-servers-world.js';

useFakeHostPorts();

let servers: ExternalServers;
beforeEach(async () => {
  servers = await ExternalServers.create();
});

/** Leaves zk2 with the most data, and zk3 without a configuration. */
async function loseQuorum(): Promise<void> {
  for (const host of ['zk1', 'zk2', 'zk3']) servers.withoutQuorum.add(host);
  await servers.setFiles(filesWith(creationsOf('/a')), ['zk1']);
  await servers.setFiles(filesWith(creationsOf('/a', '/b')), ['zk2']);
  await servers.replaceProgram('zk3', 'bash', 'echo missing=absent-config /zoo.cfg');
}

describe('a backup without a quorum', () => {
  it('fails, and names the flag that saves the best copy', async () => {
    await loseQuorum();
    const { exitCode, stderr } = await servers.backUp('--dir', servers.backups);
    expect(exitCode).not.toBe(0);
    expect(stderr).toContain('--allow-unconfirmed');
    const { backup, file } = await servers.backUpToFolder('--allow-unconfirmed');
    const unread = [{ server: 'zk3:2181', reason: 'it has no file /zoo.cfg' }];
    expect(backup).toMatchObject({ zxid: '0x100000002', external: { server: 'zk2:2181' }, unconfirmed: { unread } });
    expect(await servers.run('znode:history', ['/b', '--backup', file])).toMatchObject({
      stdout: expect.stringContaining('created /b') as string,
      stderr: expect.stringMatching(/unconfirmed.*zk3:2181/) as string,
    });
  });

  it('ends before a gap, and names the server with the later writes', async () => {
    await loseQuorum();
    await servers.setFiles({ ...filesWith(creationsOf('/a', '/b')), 'log.100000009': logOf(0x1_0000_0009n, 1) }, [
      'zk2',
    ]);
    const { backup } = await servers.backUpToFolder('--allow-unconfirmed');
    expect(backup).toMatchObject({ zxid: '0x100000002', unconfirmed: { withOtherWrites: ['zk2:2181'] } });
  });

  it('keeps the survivor, although emptied members have passed its epoch', async () => {
    await loseQuorum();
    const logAt = (zxid: bigint) => formatLog([{ ...stepsOf(1n).open(), zxid, timeMs: Date.now() }]);
    const emptied = [1n, 2n, 3n, 4n].flatMap((epoch) => [
      [`log.${epoch}00000001`, logAt((epoch << 32n) + 1n)] as const,
      [`snapshot.${epoch}00000001`, snapshotOf('')] as const,
    ]);
    await servers.setFiles(Object.fromEntries(emptied), ['zk1']);
    const { backup } = await servers.backUpToFolder('--allow-unconfirmed');
    expect(backup).toMatchObject({ external: { server: 'zk2:2181' } });
  });

  it('removes no backup, and is not removed by --keep', async () => {
    const confirmed = await servers.backUpToFolder('--allow-unconfirmed');
    expect(confirmed.backup.unconfirmed).toBeUndefined();
    for (const host of ['zk1', 'zk2', 'zk3']) servers.partitioned.add(host);
    const { file } = await servers.backUpToFolder('--allow-unconfirmed', '--keep=1');
    expect(await servers.listBackups()).toHaveLength(2);
    servers.partitioned.clear();
    await servers.backUpToFolder('--keep=1');
    expect(await servers.listBackups()).toContain(basename(file));
  });

  it('replaces no file', async () => {
    const file = join(servers.folder, 'zk.tar.gz');
    await servers.backUp(file);
    const before = await readFile(file);
    await loseQuorum();
    expect((await servers.backUp(file, '--allow-unconfirmed')).exitCode).toBe(12);
    expect(await readFile(file)).toEqual(before);
  });
});

it('the history without a quorum has the best logs, and says what is unconfirmed', async () => {
  await loseQuorum();
  expect(
    await servers.run('znode:history', ['/b', '--connect', servers.connect, '--exec-via', servers.execVia]),
  ).toMatchObject({
    exitCode: 9,
    stdout: expect.stringContaining('created /b') as string,
    stderr: expect.stringMatching(
      /files of zk2:2181\. No quorum has confirmed.*may be on zk3:2181.*--server-config/s,
    ) as string,
  });
});

it("a remote's --server-config and the --timeout reach the script on the server", async () => {
  const record = join(servers.folder, 'arguments');
  await servers.replaceProgram('zk1', 'bash', `printf '%s\\n' "$2" "$5" >${record}`);
  await servers.run('remote:add', [
    'prod',
    '--connect=zk1',
    '--exec-via',
    servers.execVia,
    "--server-config=/it's $a/%p.cfg",
  ]);
  await servers.run('cluster:backup', ['--cluster=prod', '--dir', servers.backups, '--timeout=2m']);
  expect(await readFile(record, 'utf8')).toMatch(/read -rt 121 .*\n\/it's \$a\/2181\.cfg\n$/s);
});

it('the doctor does not blame the loopback address of a server that it has reached there', async () => {
  await loseQuorum();
  await servers.setFacts('pid=1', 'loopback 2181=yes');
  const { stdout } = await servers.run('doctor', ['--connect', servers.connect, '--exec-via', servers.execVia]);
  expect(stdout).toMatch(/^Down: /);
  expect(stdout).not.toContain('loopback');
});
