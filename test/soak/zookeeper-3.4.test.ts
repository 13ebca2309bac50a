/** A real ZooKeeper 3.4, from Debian 11. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { sendFourLetterWord } from '../../src/zookeeper/index.js';
import { expectEverydayWork } from '../support/scenarios/any-server.js';
import { freePort } from '../support/free-port.js';

const UNPACK = `set -e
. bin/lib/debian.sh
private_apt "$0" bullseye
download_packages "$0" libzookeeper-java libslf4j-java liblog4j1.2-java
unpack_packages "$0" "$0"/debs/*.deb`;

it('everyday commands work with ZooKeeper 3.4', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-old-server-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await execa('bash', ['-c', UNPACK, folder]);
  const host = '127.0.0.1';
  const port = await freePort();
  const settings = join(folder, 'zoo.cfg');
  await writeFile(settings, `tickTime=2000\ndataDir=${folder}\nclientPortAddress=${host}\nclientPort=${port}\n`);
  const jars = ['zookeeper', 'slf4j-api', 'log4j-1.2'].map((name) => join(folder, `usr/share/java/${name}.jar`));
  const main = 'org.apache.zookeeper.server.ZooKeeperServerMain';
  const server = execa('java', ['-cp', jars.join(':'), main, settings], { reject: false });
  onTestFinished(async () => {
    server.kill();
    await server;
  });
  await expect.poll(() => sendFourLetterWord({ host, port }, 'srvr', { timeoutMs: 1000 })).toContain('version: 3.4.');
  await expectEverydayWork({ env: { ZKD_CONNECT: `${host}:${port}` } });
});
