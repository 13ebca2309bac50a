/** Tells the servers of one host apart, through a real shell. */
// @module-tag linux
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkExecVia } from '../../../../src/cli/target/route.js';
import { HostAccess, readProcessFacts, Unavailable } from '../../../../src/servers/access/index.js';
import { parseConnectString } from '../../../../src/zookeeper/index.js';

const MAIN_CLASS = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';

/** Writes the files of member 2, and returns its working directory. */
function configure(lines: readonly string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkdtest-server-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'data/version-2'), { recursive: true });
  writeFileSync(join(folder, 'data/myid'), '2');
  writeFileSync(join(folder, 'zoo.cfg'), ['dataDir=data', ...lines].join('\n'));
  return folder;
}

/** Returns the id of the server that zkd finds for an address, or why it finds none. */
async function findId(host: string, port: number, configFile?: string): Promise<string | undefined> {
  const facts = await readProcessFacts(new HostAccess('env', { host, port }, process.env, { configFile }));
  return facts instanceof Unavailable ? facts.reason : String(facts.myId);
}

it.each([
  ['port', '11', '12', 11],
  ['address', '127.0.0.1:12', '127.0.0.2:12', 12],
])('a neighbour with another %s in its member line is not taken for a server', async (_, first, second, port) => {
  const cwd = configure([`server.1=a:1:2;${first}`, `server.2=b:1:2;${second}`]);
  const neighbour = spawn('bash', ['-c', 'read', MAIN_CLASS, 'zoo.cfg'], { argv0: 'java', cwd });
  onTestFinished(() => void neighbour.kill());
  await once(neighbour, 'spawn');
  expect(await findId('127.0.0.2', 12)).toBe('2');
  expect(await findId('127.0.0.1', port)).toContain('its process was not found');
});

it("--server-config does not accept a neighbour's file", async () => {
  const file = join(configure(['clientPort=12', 'clientPortAddress=127.0.0.2']), 'zoo.cfg');
  expect(await findId('127.0.0.2', 12, file)).toBe('2');
  expect(await findId('127.0.0.1', 12, file)).toContain('belongs to the server at 127.0.0.2');
});

it('--server-config accepts the file of a server behind a forwarded port', async () => {
  const file = join(configure(['clientPort=12', 'clientPortAddress=192.0.2.1']), 'zoo.cfg');
  expect(await findId('127.0.0.1', 11, file)).toBe('2');
});

it('--exec-via env reaches several hosts only on loopback', () => {
  const check = (connect: string) => () => checkExecVia({ 'exec-via': 'env' }, parseConnectString(connect));
  expect(check('127.0.0.1,127.0.0.2')).not.toThrow();
  expect(check('127.0.0.1,zk2')).toThrow('%h');
});
