/** Converts an ensemble to TLS while applications write, and checks that it then accepts only its users. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { issueKeys, issueMember, issueUser } from '../../../src/cluster/member/certificates.js';
import { type Identity } from '../../../src/cluster/model/keys.js';
import { TLS_FILE } from '../../../src/cluster/model/names.js';
import { DAY_MS } from '../../../src/cluster/model/security.js';
import { requireKeys } from '../../../src/cluster/observe/security/keys.js';
import { observe } from '../../../src/cluster/observe/observe.js';
import { readTlsFiles } from '../../../src/servers/connection/tls-files.js';
import { findPemBlocks } from '../../../src/runtime/text/pem.js';
import { queryServer, openSession, parseConnectString, type TlsOptions } from '../../../src/zookeeper/index.js';
import { withoutConnectionEvent } from '../clients/zkcli-output.js';
import { until, useWriters, type Writer } from '../clients/curator-writer.js';
import { KAZOO, openKazoo, ZK_CLI } from '../clients/external-clients.js';
import { failureOf } from '../failure-of.js';
import { IMAGE_3_8, IMAGE_3_9 } from '../images.js';
import { SMALL_LOGS, WITHOUT_SYNC, docker, run, status, succeed, type Cluster, up, useEnsembles } from '../scenario.js';
import { zkd } from '../zkd.js';
import { codeBlocksOf, readManual } from './manual-section.js';
import { startSidecar } from './sidecar-recipe.js';

/** Defines the tests. With one member, the conversion causes outages, and a second member joins at the end. */
export function testSecuring(image: string, size: 1 | 3): void {
  const ensembles = useEnsembles();
  const writers = useWriters(ensembles);
  const consent = size === 1 ? ['--yes'] : [];
  // ZooKeeper 3.10 cannot be converted, so the last step of the conversion upgrades to it.
  const initialImage = image === IMAGE_3_8 ? image : IMAGE_3_9;
  let name: string;
  let cluster: Cluster;
  let folder: string;
  let secureWriter: Writer;
  const fileOf = (user: string, file: string): string => join(folder, 'users', user, file);
  const tlsOf = (user: string) =>
    readTlsFiles({
      ca: fileOf(user, 'ca.pem'),
      cert: fileOf(user, 'user.pem'),
      key: undefined,
      passphrases: [],
      prefix: 'tls',
    });
  const connect = (tls: TlsOptions | undefined) =>
    openSession({
      servers: parseConnectString(cluster.connect).servers,
      tls,
      sessionTimeoutMs: 40_000,
      timeoutMs: 60_000,
    });
  const user = (...args: string[]) => succeed(['cluster', 'user', ...args, '--cluster', name, '--timeout', '120s']);
  const writesMore = (writer: Writer, from = writer.acknowledged()) =>
    until('more writes', () => writer.acknowledged() > from);

  beforeAll(async () => {
    name = ensembles.name();
    folder = await mkdtemp(join(tmpdir(), 'zkd-secure-'));
    ensembles.defer(() => rm(folder, { recursive: true }));
    const shape = size === 1 ? ['--size', '1', '--growable'] : [];
    const settings = [
      '--image',
      initialImage,
      '--client-port',
      'auto',
      '--heap',
      '96m',
      ...WITHOUT_SYNC,
      ...SMALL_LOGS,
    ];
    ({ cluster } = await up(name, ...shape, ...settings));
  });

  it(
    'plain clients and users both work during the conversion, and no write is lost',
    { timeout: 400_000 },
    async () => {
      const plain = writers.start({ connect: cluster.connect, tracker: 'no-tracker', root: '/plain' });
      await writesMore(plain);
      const unconfirmed = await run(['cluster', 'up', name, '--secure']);
      expect([unconfirmed.exitCode, JSON.stringify(unconfirmed.document)]).toEqual([
        2,
        expect.stringMatching(/current sessions: 0x\w+ from /),
      ]);
      expect((await up(name, '--secure', '--allow-plain', ...consent)).cluster.security).toBe('converting');
      const added = await user('add', 'shop', 'bob', '--out', join(folder, 'users'));
      // The image of 3.8 is older than 3.8.5, which is the first to reload.
      expect(added).toMatchObject({ outages: { length: image === IMAGE_3_8 ? size : 0 } });
      secureWriter = writers.start({
        connect: cluster.connect,
        tracker: 'no-tracker',
        root: '/secure',
        properties: await readFile(fileOf('shop', 'java.properties'), 'utf8'),
      });
      await Promise.all([writesMore(plain), writesMore(secureWriter)]);
      await plain.end();
    },
  );

  it('users keep writing while the plain ports close', async () => {
    await up(name, '--secure', '--image', image, '--yes');
    await writesMore(secureWriter);
    await secureWriter.end();
    expect(await status(name)).toMatchObject({ healthy: true, cluster: { security: 'secure' }, warnings: [] });
  });

  it('zkd needs no additional flag, even with variables from before the conversion', async () => {
    const before = { ZKD_CLUSTER: name, ZKD_CONNECT: cluster.connect };
    for (const env of [{ ZKD_CLUSTER: name }, await succeed<Record<string, string>>(['cluster', 'env', name]), before])
      expect((await zkd(['znode', 'ls', '/'], { env })).stdout).toContain('secure');
    const { stdout } = await zkd(['cluster', 'shell', name], { input: 'ls /\n' });
    expect(withoutConnectionEvent(stdout)).toContain('[plain, secure, zookeeper]');
  });

  it('the Python client of the manual can connect', async () => {
    const [program] = codeBlocksOf(readManual('docs/security.md', 'Connect an application'), 'python');
    const { stdout } = await execa('bash', ['-c', 'set -a; . users/shop/zkd.env; python3 -c "$0"', program], {
      cwd: folder,
      env: { PYTHONPATH: KAZOO },
    });
    expect(stdout).toContain("'secure'");
  });

  it('a client without TLS acts as the user through the sidecar of the manual', { tags: ['linux'] }, async () => {
    const kazoo = await openKazoo(await startSidecar({ cluster: name, folder }, ensembles));
    const acl = ['x509:CN=shop:cdrwa'];
    await kazoo.create([{ path: '/closed', data: Buffer.from('x'), acl, mode: 'ephemeral' }]);
    expect(await kazoo.read(['/closed'])).toMatchObject([{ data: Buffer.from('x'), acl }]);
    await kazoo.end();
  });

  it('zkCli.sh can connect from a container that has the files of a user', async () => {
    const app = `${name}-app`;
    ensembles.defer(() => docker('rm', '--force', '--volumes', app));
    const { exitCode, stderr } = await zkd([
      'containers',
      'run',
      image,
      '--cluster',
      name,
      '--service',
      'app',
      '--port',
      '1',
      '--name',
      app,
      '--user-files',
      fileOf('shop', ''),
      // An agent would add its znodes to the root.
      '--no-agent',
      '--',
      'sleep',
      '600',
    ]);
    expect(exitCode, stderr).toBe(0);
    const line = `${ZK_CLI.join(' ')} -server $ZKD_CONNECT -client-configuration /zkd-user/java.properties ls /`;
    expect(await docker('exec', '--user', '1000', app, 'sh', '-c', line)).toContain('[plain, secure, zookeeper]');
    await docker('rm', '--force', '--volumes', app);
  });

  it('rejects plain clients, plain four-letter words, and clients with a missing, unknown or expired certificate', async () => {
    const { ca } = await tlsOf('shop');
    const presenting = ({ key, certificate }: Identity) => ({
      ca,
      key: Buffer.from(key),
      cert: Buffer.from(certificate),
    });
    const keys = await requireKeys(ensembles.engine, await observe(ensembles.engine, name));
    const others = [
      (await issueKeys(name)).client,
      (await issueUser('shop', DAY_MS)).identity,
      await issueMember(keys, ['localhost'], -DAY_MS),
    ];
    expect((await failureOf(connect(undefined))).message).toContain('requires TLS');
    expect((await failureOf(connect({ ca }))).message).toContain('requires a client certificate');
    for (const identity of others)
      expect((await failureOf(connect(presenting(identity)))).message).toContain('rejected the client certificate');
    for (const server of parseConnectString(cluster.connect).servers)
      expect((await failureOf(queryServer(server, 'dump\n', { timeoutMs: 20_000 }))).details.reason).toBe('closed');
  });

  it('the election port accepts the key of a member, but not that of a user', async () => {
    const container = `zkd-${name}-1`;
    const host = (await ensembles.engine.findContainer(container))?.networks[0]?.address ?? '';
    const memberPem = await ensembles.engine.readFile(container, TLS_FILE.member);
    const shop = { ...(await tlsOf('shop')), serverName: container };
    // A four-letter word is not a vote, so a server that has accepted the connection waits for more data.
    const reasonOf = async (tls: TlsOptions) =>
      (await failureOf(queryServer({ host, port: 3888, tls }, 'srvr', { timeoutMs: tls === shop ? 20_000 : 2000 })))
        .details.reason;
    expect(['tls-failed', 'closed']).toContain(await reasonOf(shop));
    expect(await reasonOf({ ...shop, cert: memberPem, key: memberPem })).toBe('silent');
  });

  it('a removed user is disconnected and rejected, while other sessions continue', async () => {
    const shop = await connect(await tlsOf('shop'));
    const bob = await connect(await tlsOf('bob'));
    ensembles.defer(() => Promise.all([shop.close(), bob.close()]));
    await user('rm', 'bob', ...consent);
    expect(bob.state).not.toBe('connected');
    expect((await failureOf(connect(await tlsOf('bob')))).message).toContain('removed or expired');
    expect(await shop.exists('/secure')).not.toBeNull();
    await Promise.all([shop.close(), bob.close()]);
  });

  if (size === 1)
    it('a new member gets the data over TLS', async () => {
      const { members } = (await up(name, '--observers', '1', '--yes')).cluster;
      expect(members).toMatchObject([{ mode: 'leader' }, { mode: 'observer' }]);
      const servers = parseConnectString(members[1]?.address ?? '').servers;
      const shop = await openSession({ servers, tls: await tlsOf('shop'), timeoutMs: 60_000 });
      ensembles.defer(() => shop.close());
      expect(await shop.exists('/secure')).not.toBeNull();
      await shop.close();
    });

  it('no private key is in a label, an argument, a variable, a log, its export or a backup', async () => {
    await succeed(['cluster', 'logs', name, '--export', join(folder, 'logs')]);
    await succeed(['cluster', 'backup', join(folder, 'backup.tar.gz'), '--cluster', name, '--no-verify']);
    const all = `docker inspect $(docker ps -aqf label=zkd.cluster=$0) $(docker volume ls -qf label=zkd.cluster=$0); find logs -type f -exec cat {} +; zcat backup.tar.gz | tr -d '\\0'`;
    const { stdout: seen } = await execa('sh', ['-ec', all, name], { cwd: folder });
    const pems = await docker('exec', `zkd-${name}-1`, 'cat', TLS_FILE.keys, TLS_FILE.member);
    const parts = findPemBlocks(pems, 'PRIVATE KEY').map((block) => block.split('\n')[2] ?? '');
    expect(parts).toHaveLength(3);
    expect(['zkd.users', 'PRIVATE KEY', ...parts].filter((text) => seen.includes(text))).toEqual(['zkd.users']);
  });
}
