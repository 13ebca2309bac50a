/** Incidents in which each fact looks normal, and only two facts together show the cause. */
// @module-tag linux
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Conclusion } from '../../src/operations/doctor/index.js';
import { openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { freePort } from '../support/free-port.js';
import { docker, IMAGE, run, succeed, useEnsembles } from '../support/scenario.js';
import { removeVolumes } from '../support/volumes.js';
import { readDoctorFindings, runPlainServers } from '../support/scenarios/plain-servers.js';

const ensembles = useEnsembles();
const POLL = { timeout: 60_000, interval: 300 };

async function conclude(connect: string): Promise<Conclusion<string>> {
  const { document } = await run(['doctor', '--connect', connect]);
  return (document as { conclusion: Conclusion<string> }).conclusion;
}

const waitForServer = (connect: string) => succeed(['cluster', 'wait', '--connect', connect, '--timeout', '60s']);

it('names the volume on which a recreated container has left its logs, and brings the znodes back', async () => {
  const name = ensembles.name();
  const connect = `127.0.0.1:${await freePort()}`;
  const options = ['--name', name, '--publish', `${connect}:2181`, '--volume', `${name}:/data`];
  const start = async (): Promise<void> => {
    await docker('run', '--detach', ...options, '--env', 'ZOO_CFG_EXTRA=preAllocSize=64', IMAGE);
    await waitForServer(connect);
  };
  await start();
  const mounts = await docker('inspect', '--format', '{{range .Mounts}}{{.Destination}}={{.Name}} {{end}}', name);
  const volumes = Array.from(mounts.matchAll(/=(\S+)/g), ([, volume = '']) => volume);
  const oldLogs = /\/datalog=(\S+)/.exec(mounts)?.[1] ?? '';
  ensembles.defer(async () => {
    await docker('rm', '--force', '--volumes', name);
    await removeVolumes(...volumes);
  });
  await succeed(['znode', 'create', `/${name}`, 'kept', '--connect', connect]);
  expect(await conclude(connect)).toMatchObject({
    state: 'healthy',
    summary: expect.stringContaining('not stored safely') as string,
  });
  await docker('rm', '--force', name);
  await start();

  const { causes, nextSteps } = await conclude(connect);
  expect(causes).toEqual([expect.stringContaining('started without the transaction logs')]);
  // Another test may leave logs at the same time, which the doctor cannot tell from these.
  const step = nextSteps.find((text) => text.includes(`--from-volume ${oldLogs}`)) ?? '';
  const restore =
    /zkd (znode restore .*)/.exec(step.replace(/ --dry-run(?= --|$)/, ''))?.[1] ??
    expect.unreachable(nextSteps.join('\n'));
  await succeed([...restore.split(' '), '--yes']);
  expect(await succeed(['znode', 'get', `/${name}`, '--connect', connect])).toMatchObject({ data: 'kept' });
});

it('raises no alarm if the members are recreated one at a time', async () => {
  const network = ensembles.name();
  const names = [1, 2, 3].map((id) => `${network}-${id}`);
  const addresses = await Promise.all(names.map(async () => `127.0.0.1:${await freePort()}`));
  const lines = names.map((name, index) => `server.${index + 1}=${name}:2888:3888;2181`);
  const volumes: string[] = [];
  await docker('network', 'create', network);
  ensembles.defer(async () => {
    await docker('rm', '--force', ...names);
    await removeVolumes(...new Set(volumes));
    await docker('network', 'rm', network);
  });
  const start = async (index: number): Promise<void> => {
    const name = names[index] ?? '';
    const variables = [`ZOO_MY_ID=${index + 1}`, `ZOO_SERVERS=${lines.join(' ')}`, 'ZOO_CFG_EXTRA=preAllocSize=64'];
    const options = ['--network', network, '--publish', `${addresses[index]}:2181`, '--volume', `${name}:/data`];
    await docker('run', '--detach', '--name', name, ...options, ...variables.flatMap((one) => ['--env', one]), IMAGE);
    volumes.push(
      ...(await docker('inspect', '--format', '{{range .Mounts}}{{.Name}} {{end}}', name)).trim().split(' '),
    );
  };
  const connect = addresses.join();
  await Promise.all([0, 1, 2].map(start));
  await waitForServer(connect);
  await succeed(['znode', 'create', '/app', 'kept', '--connect', connect]);
  for (const [index, name] of names.entries()) {
    await docker('rm', '--force', name);
    await start(index);
    await waitForServer(connect);
    if (index === 1) continue;
    const { persistence } = await readDoctorFindings(['--connect', connect]);
    expect(persistence).toMatch(/^warn: .*anonymous volume/);
  }
});

it('names the dataDir of a mounted zoo.cfg that is on no volume', async () => {
  const name = ensembles.name();
  const folder = await mkdtemp(join(tmpdir(), 'zkd-doctor-'));
  const file = join(folder, 'zoo.cfg');
  const connect = `127.0.0.1:${await freePort()}`;
  await writeFile(file, 'dataDir=/var/lib/zk\nclientPort=2181\n');
  await chmod(file, 0o644);
  ensembles.defer(async () => {
    await docker('rm', '--force', '--volumes', name);
    await rm(folder, { recursive: true });
  });
  await docker(
    'run',
    '--detach',
    '--name',
    name,
    '--publish',
    `${connect}:2181`,
    '--volume',
    `${file}:/conf/zoo.cfg`,
    IMAGE,
  );
  await expect.poll(() => docker('inspect', '--format', '{{.State.Status}}', name), POLL).toBe('exited');

  const { nextSteps } = await conclude(connect);
  expect(nextSteps).toEqual([
    expect.stringContaining('set dataDir=/data and dataLogDir=/datalog'),
    `docker start ${name}`,
  ]);
  await writeFile(file, (await readFile(file, 'utf8')).replace('/var/lib/zk', '/data\ndataLogDir=/datalog'));
  await docker('start', name);
  await waitForServer(connect);
});

it('does not believe a fatal fault that a client has written into the log', async () => {
  const { connect, containers } = await runPlainServers(ensembles, 1);
  const prefix = `\n${new Date().toISOString().slice(0, 19).replace('T', ' ')},000 [myid:1] - ERROR [main:o.a.z.s.Main@1] - `;
  const scheme = [
    'x',
    'Severe unrecoverable error, from thread : SyncThread:1\njava.io.IOException: No space left on device',
    'Unable to load database on disk\njava.io.IOException: CRC check failed\n',
  ].join(prefix);
  const { servers } = parseConnectString(connect);
  const auth = [{ scheme: scheme as 'digest', credential: 'x' }];
  await expect(openSession({ servers, auth })).rejects.toThrow('rejected the credentials');
  await expect.poll(() => docker('logs', containers[0] ?? ''), POLL).toContain('CRC check failed');
  expect(await conclude(connect)).toMatchObject({ causes: [expect.stringContaining('authentication of a client')] });
});
