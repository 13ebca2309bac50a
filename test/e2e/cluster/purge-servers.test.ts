/** Ends the full disk of a container that zkd does not manage, with the commands that zkd prints. */
import { execa } from 'execa';
import { expect, it } from 'vitest';
import type { ServerPurgeResult } from '../../../src/operations/disk/index.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { freePort } from '../../support/free-port.js';
import { docker, IMAGE, succeed, useEnsembles } from '../../support/scenario.js';
import { removeVolumes } from '../../support/volumes.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const DATA = Buffer.alloc(50_000, 'x');
const JVM_FLAGS = '-Dzookeeper.snapCount=20 -Dzookeeper.preAllocSize=512';

/** Starts a server whose transaction logs are on a small disk, and returns its address. */
async function startServer(name: string): Promise<string> {
  const holder = `${name}-holder`;
  const address = `127.0.0.1:${await freePort()}`;
  await docker('volume', 'create', '--opt=type=tmpfs', '--opt=device=tmpfs', '--opt=o=size=8m', name);
  ensembles.defer(async () => {
    await docker('rm', '--force', '--volumes', name, holder);
    await removeVolumes(name);
  });
  const options = ['--detach', `--volume=${name}:/datalog`];
  // A tmpfs loses its files when no container has it mounted.
  await docker('run', ...options, `--name=${holder}`, '--network=none', '--entrypoint=sleep', IMAGE, '600');
  const variables = ['--env=ZK_SERVER_HEAP=96', `--env=JVMFLAGS=${JVM_FLAGS}`];
  await docker('run', ...options, ...variables, `--name=${name}`, `--publish=${address}:2181`, IMAGE);
  await waitUntilServing(address);
  return address;
}

const waitUntilServing = (connect: string) => succeed(['cluster', 'wait', '--connect', connect, '--timeout', '100s']);

/** Writes until the server exits, and returns the names of the znodes whose creation it has acknowledged. */
async function fillDisk(name: string, connect: string): Promise<string[]> {
  const { servers } = parseConnectString(connect);
  const session = await openSession({ servers, sessionTimeoutMs: 4000, timeoutMs: 5000 });
  const acknowledged: string[] = [];
  const write = async (): Promise<never> => {
    for (let index = 0; ; index++) {
      await session.create(`/n${index}`, Buffer.alloc(0));
      acknowledged.push(`n${index}`);
      await session.set('/n0', DATA);
    }
  };
  await expect(write()).rejects.toThrow();
  await session.close();
  await docker('wait', name);
  return acknowledged;
}

async function runCommands({ servers }: ServerPurgeResult<string>): Promise<void> {
  for (const command of servers.flatMap(({ commands }) => commands)) await execa('sh', ['-c', command]);
}

it('a server with a full disk starts with all acknowledged writes after the commands that the doctor leads to', async () => {
  const name = `${ensembles.name()}-plain`;
  const connect = await startServer(name);
  const acknowledged = await fillDisk(name, connect);
  const listFiles = async (): Promise<string[]> => {
    const options = ['--rm', '--network=none', `--volumes-from=${name}`, '--entrypoint=find'];
    return (await docker('run', ...options, IMAGE, '/data', '/datalog', '-type', 'f', '-printf', '%f ')).split(' ');
  };

  const { stdout } = await zkd(['doctor', '--connect', connect]);
  const [, advised = ''] = /^Next: .*turn on autopurge.*: zkd (cluster purge .*)$/m.exec(stdout) ?? [];
  expect(advised, stdout).toBe(`cluster purge --dry-run --connect ${connect}`);
  const before = await listFiles();
  const whileStopped = await succeed<ServerPurgeResult<string>>(advised.split(' '));
  expect(whileStopped.lostHistory).toMatchObject({ changes: { until: expect.any(String) as string }, states: {} });
  expect(whileStopped.reclaimedBytes).toBeLessThan(9 * 2 ** 20);
  await runCommands(whileStopped);
  const after = await listFiles();
  expect(before.filter((file) => !after.includes(file)).sort()).toEqual(whileStopped.servers[0]?.removed.toSorted());

  await docker('start', name);
  await waitUntilServing(connect);
  const whileRunning = await succeed<ServerPurgeResult<string>>([...advised.split(' '), '--keep', '2']);
  expect(whileRunning.servers[0]?.commands).toEqual([expect.stringMatching(/^docker .*exec /)]);
  await runCommands(whileRunning);
  await docker('restart', '--time=0', name);
  await waitUntilServing(connect);
  const { children } = await succeed<{ children: string[] }>(['znode', 'ls', '/', '--connect', connect]);
  expect(acknowledged.length).toBeGreaterThan(50);
  expect(children).toEqual(expect.arrayContaining(acknowledged));
});
