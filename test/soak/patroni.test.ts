/** Debian's Patroni with two PostgreSQL servers, in its own namespace, on a ZooKeeper with the image's defaults. */
// @module-tag root
import { existsSync } from 'node:fs';
import { chown, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { freePort } from '../support/free-port.js';
import { useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';
import { readDoctorFindings, objectMatching, runPlainServers } from '../support/scenarios/plain-servers.js';

const ensembles = useEnsembles();
/** PostgreSQL does not run as root. */
const USER = { uid: 65_534, gid: 65_534 };

async function startPatroni(name: string, connect: string) {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-patroni-'));
  await chown(folder, USER.uid, USER.gid);
  const api = `127.0.0.1:${await freePort()}`;
  const address = `127.0.0.1:${await freePort()}`;
  const login = (username: string) => ({ username, password: 'example' });
  const settings = {
    name,
    scope: 'shop',
    namespace: '/databases/',
    zookeeper: { hosts: [connect] },
    restapi: { listen: api, connect_address: api },
    bootstrap: { dcs: { ttl: 60, loop_wait: 1 } },
    postgresql: {
      listen: address,
      connect_address: address,
      data_dir: join(folder, 'data'),
      pgpass: join(folder, 'pgpass'),
      bin_dir: `/usr/lib/postgresql/${(await readdir('/usr/lib/postgresql')).at(-1)}/bin`,
      authentication: { superuser: login('postgres'), replication: login('replicator') },
      pg_hba: ['all', 'replication'].map((database) => `host ${database} all 127.0.0.1/32 md5`),
      parameters: { unix_socket_directories: folder },
    },
  };
  await writeFile(join(folder, 'patroni.yml'), JSON.stringify(settings));
  const child = execa('patroni', ['patroni.yml'], {
    ...USER,
    cwd: folder,
    env: { HOME: folder },
    reject: false,
    forceKillAfterDelay: false,
  });
  const stop = () => (child.kill(), child);
  ensembles.defer(() => stop().then(() => rm(folder, { recursive: true })));
  return stop;
}

it('zkd shows the Patroni primary, its replica, their sessions, the reduced timeout, and a failover', async () => {
  if (!existsSync('/usr/bin/patroni') || !existsSync('/usr/lib/postgresql'))
    await execa('apt-get', ['install', '--yes', '--no-install-recommends', 'patroni', 'python3-kazoo', 'postgresql']);
  const { connect } = await runPlainServers(ensembles, 1);
  const pollOutput = (...args: string[]) =>
    expect.poll(async () => (await zkd([...args, '--connect', connect])).stdout, { timeout: 90_000, interval: 500 });
  const stopFirst = await startPatroni('pg1', connect);
  await pollOutput('leader', 'ls').toMatch(/^\/databases\/shop\/leader +patroni .*"pg1"/m);
  await startPatroni('pg2', connect);
  await pollOutput('znode', 'get', '/databases/shop/members/pg2').toContain('"running"');
  await pollOutput('leader', 'inspect', '/databases/shop/leader').toMatch(
    /led by pg1 \(recipe: patroni\)\n.*MODE.*\n.* leader .*\n +1 +candidate .*"pg2"/,
  );
  await pollOutput('session', 'ls').toMatch(/ 40s +2 /);
  expect(await readDoctorFindings(['--connect', connect])).toMatchObject(
    objectMatching({ 'session-timeouts': /^warn: .*maxSessionTimeout/ }),
  );
  await stopFirst();
  await pollOutput('leader', 'inspect', '/databases/shop/leader').toContain('led by pg2');
});
