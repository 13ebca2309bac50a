/** The doctor measures the current state of real servers, and does not disturb them. */
// @module-tag linux
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { queryServer, parseConnectString, parseMonitor } from '../../src/zookeeper/index.js';
import {
  readDoctorFindings,
  objectMatching,
  runPlainServers,
  type PlainServers,
} from '../support/scenarios/plain-servers.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const ALL_WORDS = ['--env', 'ZOO_4LW_COMMANDS_WHITELIST=*'];
const NO_ENGINE = { env: { DOCKER_HOST: 'tcp://127.0.0.1:1' } };
const SLOW_FSYNC = `
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) {
  if (access("/slow/on", F_OK) == 0) usleep(800000);
  return syscall(SYS_fdatasync, file);
}`;

async function makeFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-doctor-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await chmod(folder, 0o755);
  return folder;
}

const addressOf = (server: PlainServers) => parseConnectString(server.connect).servers[0] ?? { host: '', port: 0 };

async function readMetric(server: PlainServers, name: string): Promise<number> {
  const answer = await queryServer(addressOf(server), 'mntr', { timeoutMs: 10_000 });
  return Number(parseMonitor(answer).get(`zk_${name}`));
}

it('a slow disk is reported while it is slow, whatever the averages since the start are', async () => {
  const folder = await makeFolder();
  await execa('gcc', ['-shared', '-fPIC', '-o', join(folder, 'slow.so'), '-x', 'c', '-'], { input: SLOW_FSYNC });
  const preload = ['--volume', `${folder}:/slow:ro`, '--env', 'LD_PRELOAD=/slow/slow.so'];
  const server = await runPlainServers(ensembles, 1, ...preload);
  const at = ['--connect', server.connect];
  const session = await server.open();
  for (let count = 0; count < 600; count += 1) await session.exists('/');

  await writeFile(join(folder, 'on'), '');
  expect(await readDoctorFindings(at)).toMatchObject(
    objectMatching({ writes: /^warn: a write now takes/, 'slow-disk': /^warn: an fsync now takes/ }),
  );
  expect(await readDoctorFindings(at, NO_ENGINE)).toMatchObject(
    objectMatching({ writes: /^warn/, 'slow-disk': /^unknown/ }),
  );

  await rm(join(folder, 'on'));
  // If the real disk has pushed one delayed fsync above a second, the doctor keeps reporting that stall as recent.
  const noLongerSlow = /^(pass|warn: a recent fsync took [\d.]+ s)/;
  await expect
    .poll(() => readDoctorFindings(at), { timeout: 60_000 })
    .toMatchObject(objectMatching({ writes: /^pass/, 'slow-disk': noLongerSlow }));
});

it('a server near its limit of file descriptors gets a warning', async () => {
  const server = await runPlainServers(
    ensembles,
    1,
    ...ALL_WORDS,
    '--ulimit',
    'nofile=200',
    '--env',
    'ZOO_MAX_CLIENT_CNXNS=0',
  );
  while ((await readMetric(server, 'open_file_descriptor_count')) < 170) await server.open();
  expect(await readDoctorFindings(['--connect', server.connect])).toMatchObject(
    objectMatching({ 'file-descriptors': /^warn: 1\d\d of 200 .*--ulimit nofile=/ }),
  );
});

it('the doctor causes no rejection while one connection is free', async () => {
  const server = await runPlainServers(ensembles, 1, ...ALL_WORDS, '--env', 'ZOO_MAX_CLIENT_CNXNS=4');
  for (let count = 0; count < 3; count += 1) await server.open();
  const before = await readMetric(server, 'connection_rejected');
  expect(await readDoctorFindings(['--connect', server.connect])).toMatchObject(
    objectMatching({ connections: /^pass/, writes: /^(pass|warn)/ }),
  );
  expect(await readMetric(server, 'connection_rejected')).toBe(before);
});

it('the load check names the busiest client', async () => {
  const server = await runPlainServers(ensembles, 1, ...ALL_WORDS);
  await server.open();
  const busy = await server.open();
  const stop = new AbortController();
  const reading = (async () => {
    while (!stop.signal.aborted) await busy.exists('/');
  })();
  const { load } = await readDoctorFindings(['--connect', server.connect]);
  stop.abort();
  await reading;
  expect(load).toContain(`(session ${busy.id})`);
});

it('with a mounted zoo.cfg, the fixes name its lines instead of variables', async () => {
  const file = join(await makeFolder(), 'zoo.cfg');
  await writeFile(file, 'dataDir=/data\nclientPort=2181\n4lw.commands.whitelist=isro, stat\n');
  const server = await runPlainServers(ensembles, 1, '--volume', `${file}:/conf/zoo.cfg`);
  expect(await readDoctorFindings(['--connect', server.connect])).toMatchObject(
    objectMatching({
      monitoring: /In .*zoo.cfg, set 4lw.commands.whitelist=isro,stat,mntr/,
      disk: /In .*zoo.cfg, set autopurge/,
    }),
  );
});

it('a client port on the loopback address of its container fails, although the AdminServer responds', async () => {
  const name = ensembles.name();
  ensembles.defer(() => docker('rm', '--force', '--volumes', name));
  const servers = 'ZOO_SERVERS=server.1=localhost:2888:3888;127.0.0.1:2181';
  await docker('run', '--detach', '--name', name, '--publish', '127.0.0.1::2181', '--env', servers, IMAGE);
  const address = await docker('port', name, '2181');
  await expect
    .poll(() => readDoctorFindings(['--connect', address]), { timeout: 60_000 })
    .toMatchObject(objectMatching({ quorum: /^fail: .*only on the loopback address/ }));
});

it("promtool objects only to ZooKeeper's own metric names", async () => {
  const folder = await makeFolder();
  await execa('sh', ['-c', 'apt-get download prometheus && dpkg --extract prometheus*.deb .'], { cwd: folder });
  const server = await runPlainServers(ensembles, 1);
  const { stdout } = await zkd(['doctor', '--connect', server.connect, '--output', 'prometheus']);
  const promtool = join(folder, 'usr/bin/promtool');
  const { all } = await execa(promtool, ['check', 'metrics'], { input: `${stdout}\n`, all: true, reject: false });
  expect(stdout).toContain('zkd_doctor_write_seconds{');
  expect(all.split('\n').filter((line) => !/^zk_\w+_count .*"_count" suffix$/.test(line))).toEqual([]);
});
