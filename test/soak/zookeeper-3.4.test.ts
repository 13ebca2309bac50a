/** A real ZooKeeper 3.4, from Debian 11. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { sendFourLetterWord } from '../../src/zookeeper/index.js';
import { freePort } from '../support/free-port.js';
import { SAMPLES_FOLDER } from '../support/logs/samples.js';
import { unpackPackages, ZOOKEEPER_3_4 } from '../support/machines/debian-packages.js';
import { expectEverydayWork } from '../support/scenarios/any-server.js';
import { zkd } from '../support/zkd.js';

const LOG4J = `log4j.rootLogger=INFO, CONSOLE
log4j.appender.CONSOLE=org.apache.log4j.ConsoleAppender
log4j.appender.CONSOLE.layout=org.apache.log4j.PatternLayout
log4j.appender.CONSOLE.layout.ConversionPattern=%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n
`;
const host = '127.0.0.1';

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-old-server-'));
  await unpackPackages(folder, ZOOKEEPER_3_4);
  await writeFile(join(folder, 'log4j.properties'), LOG4J);
});
afterAll(() => rm(folder, { recursive: true }));

/** Starts a server. It is standalone unless `members` has the server.N lines. */
async function startServer(name: string, id = 1, members = '') {
  const dataDir = join(folder, name);
  const settings = join(dataDir, 'zoo.cfg');
  const log = join(dataDir, 'zookeeper.out');
  const port = await freePort();
  await mkdir(dataDir);
  await writeFile(join(dataDir, 'myid'), String(id));
  const limits = 'tickTime=2000\ninitLimit=10\nsyncLimit=5';
  await writeFile(settings, `${limits}\ndataDir=${dataDir}\nclientPortAddress=${host}\nclientPort=${port}\n${members}`);
  const jars = ['zookeeper', 'slf4j-api', 'slf4j-log4j12', 'log4j-1.2'].map((jar) => `usr/share/java/${jar}.jar`);
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  const options = { cwd: folder, reject: false, stdout: { file: log } };
  const server = execa('java', ['-cp', ['.', ...jars].join(':'), main, settings], options);
  onTestFinished(async () => {
    server.kill();
    await server;
  });
  await expect.poll(() => sendFourLetterWord({ host, port }, 'srvr', { timeoutMs: 1000 })).toContain('version: 3.4.');
  return { port, log };
}

async function expectHealthyLog(log: string, sample: string): Promise<void> {
  await expect.poll(async () => (await zkd(['doctor', '--log', log, '--strict'])).stdout).toMatch(/^pass +log/m);
  if (process.env['ZKD_RECORD_LOGS'] !== '1') return;
  const lines = (await readFile(log, 'utf8')).replaceAll(folder, '/tmp').split('\n');
  const kept = lines.filter((line) => !/^\s+at |environment:(?!zookeeper)/.test(line));
  await writeFile(join(SAMPLES_FOLDER, `${sample}.txt`), kept.join('\n'));
}

it('everyday commands work with ZooKeeper 3.4', async () => {
  const { port, log } = await startServer('standalone');
  await expectHealthyLog(log, 'healthy.standalone-3.4');
  await expectEverydayWork({ env: { ZKD_CONNECT: `${host}:${port}` } });
  expect(await zkd(['doctor', '--log', log, '--strict'])).toMatchObject({ exitCode: 0 });
});

it('the logs of a healthy ensemble of ZooKeeper 3.4 pass', async () => {
  const ids = [1, 2, 3];
  const members = await Promise.all(
    ids.map(async (id) => `server.${id}=${host}:${await freePort()}:${await freePort()}`),
  );
  const servers = await Promise.all(ids.map((id) => startServer(`member-${id}`, id, members.join('\n'))));
  for (const [index, { log }] of servers.entries()) await expectHealthyLog(log, `healthy.member-${index + 1}-3.4`);
});
