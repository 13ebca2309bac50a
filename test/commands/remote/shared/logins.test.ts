/** Remotes with Kerberos settings or --client-config, and those flags in commands. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createRemoteWorld } from '../../../support/worlds/remote-world.js';

useFakeHostPorts();

/** A file as version 1 of the format has it. Never change this sample. */
const VERSION_1 = `{
  "version": 1,
  "remotes": {
    "hadoop": { "connect": "zk1:2181", "server-principal": "zk/%h@EXAMPLE.COM", "kerberos": true, "protect": false },
    "kafka": { "connect": "zk1:2182", "client-config": "/etc/kafka/zookeeper.properties", "protect": true }
  }
}
`;

async function createWorld() {
  const world = await createRemoteWorld();
  await world.prepare('remote:add', 'staging --connect zk1');
  await writeFile('client.properties', 'zookeeper.server.principal=zk/from-file\n');
  return { ...world, loginFile: join(dirname(world.file), 'login-remotes.json') };
}

describe('the file of login remotes', () => {
  it('is read in version 1', async () => {
    const { listed, run, loginFile } = await createWorld();
    await writeFile(loginFile, VERSION_1);
    expect(await listed()).toMatchObject([
      { name: 'hadoop', kerberos: true, serverPrincipal: 'zk/%h@EXAMPLE.COM' },
      { name: 'kafka', kerberos: false, clientConfig: '/etc/kafka/zookeeper.properties' },
      { name: 'staging' },
    ]);
    const { sessions } = await run('znode:ls', '/ --cluster hadoop');
    expect(sessions).toMatchObject([{ auth: [{ kerberos: { serverPrincipal: 'zk/%h@EXAMPLE.COM' } }] }]);
  });

  it.each(['--kerberos', '--server-principal zk/a', '--client-config client.properties --exec-via %h'])(
    'is not created for a remote with %s, which goes to remotes.json',
    async (flags) => {
      const { prepare, run, file, loginFile } = await createWorld();
      await prepare('remote:add', `hadoop --connect zk1 ${flags}`);
      expect(await readFile(file, 'utf8')).toContain('hadoop');
      expect(existsSync(loginFile)).toBe(false);
      const { stdout } = await run('remote:add', `hadoop --connect zk1 ${flags}`);
      expect(stdout).toContain('already has these settings');
    },
  );
});

describe('a remote with --kerberos', () => {
  it('uses the file of --auth-file for one command instead', async () => {
    const { prepare, run } = await createWorld();
    await prepare('remote:add', 'hadoop --connect zk1 --kerberos');
    const { sessions } = await run('znode:ls', '/ --cluster hadoop --auth-file auth');
    expect(sessions[0]?.auth).toEqual([{ scheme: 'digest', credential: 'remote:secret' }]);
  });

  it('warns when it is replaced by one without', async () => {
    const { prepare, run } = await createWorld();
    await prepare('remote:add', 'hadoop --connect zk1 --kerberos');
    expect((await run('remote:add', 'hadoop --connect zk1 --replace')).stderr).toContain('loses --kerberos');
  });
});

describe('--client-config', () => {
  const env = { ZKD_AUTH: 'kerberos' };

  it('sets the principal of the servers, unless the flag does', async () => {
    const { run } = await createWorld();
    const principalOf = async (flags: string) =>
      (await run('znode:ls', `/ --connect zk1 ${flags}`, { env })).sessions[0]?.auth?.[0]?.kerberos?.serverPrincipal;
    expect(await principalOf('--client-config client.properties')).toBe('zk/from-file');
    expect(await principalOf('--client-config client.properties --server-principal zk/flag')).toBe('zk/flag');
  });

  it('warns about stores that it does not turn on, as Java would not', async () => {
    const { run } = await createWorld();
    await writeFile('client.properties', 'zookeeper.ssl.trustStore.location=/none.p12\n');
    const { exitCode, stderr, sessions } = await run('znode:ls', '/ --connect zk1 --client-config client.properties');
    expect({ exitCode, tls: sessions[0]?.tls }).toEqual({ exitCode: 0, tls: undefined });
    expect(stderr).toContain('zookeeper.client.secure=true');
  });

  it('cannot be saved in a remote if it has relative paths', async () => {
    const { run } = await createWorld();
    await writeFile('client.properties', 'zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=trust.p12\n');
    const { exitCode, stderr } = await run('remote:add', 'kafka --connect zk1 --client-config client.properties');
    expect(exitCode).toBe(2);
    expect(stderr).toContain('"trust.p12"');
  });

  it('has its own flag for a second ZooKeeper, whose login is separate', async () => {
    const { run } = await createWorld();
    await writeFile('ticket', 'kerberos\n');
    const second = '--to-connect zk2 --to-auth-file ticket --to-server-principal zk/second';
    const { sessions } = await run('znode:diff', `/ / --connect zk1 --client-config client.properties ${second}`);
    const principals = sessions.map(({ auth }) => auth?.[0]?.kerberos?.serverPrincipal);
    expect(principals).toEqual([undefined, 'zk/second']);
  });
});
