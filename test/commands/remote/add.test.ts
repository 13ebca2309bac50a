import { generateKeyPairSync } from 'node:crypto';
import { mkdir, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand } from '../../support/run-command.js';
import { createRemoteWorld } from '../../support/worlds/remote-world.js';

useFakeHostPorts();

async function writeEncryptedKey(): Promise<void> {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'secret' });
  await writeFile('ca.pem', rootCertificates[0] ?? '');
  await writeFile('me.key', key);
}

describe('remote add', () => {
  it('stores absolute paths in a private file, and no secret', async () => {
    const { run, file, folder } = await createRemoteWorld();
    const { exitCode, sessions } = await run(
      'remote:add',
      'prod --connect zk1,zk2:2281/app --auth-file auth --protect',
    );
    expect([exitCode, sessions]).toEqual([0, []]);
    expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({
      version: 1,
      remotes: { prod: { connect: 'zk1:2181,zk2:2281/app', 'auth-file': join(folder, 'auth'), protect: true } },
    });
    expect((await stat(file)).mode & 0o777).toBe(0o600);
  });

  it('takes nothing from variables, and warns about credentials that it ignores', async () => {
    const { run, listed } = await createRemoteWorld();
    const env = { ZKD_CONNECT: 'other:2181', ZKD_AUTH_FILE: 'auth', ZKD_TLS_CA: 'ca.pem' };
    expect((await run('remote:add', 'prod', { env })).exitCode).toBe(2);
    expect((await run('remote:add', 'prod --connect zk1', { env })).stderr).toContain('ignores ZKD_AUTH_FILE');
    expect(await listed()).toMatchObject([{ connect: 'zk1:2181', authFile: null, tlsCa: null }]);
  });

  it.each([
    '--auth-file blank',
    '--tls-ca blank',
    '--tls-ca ca.pem --tls-cert ca.pem --tls-key me.key --tls-passphrase-file blank',
  ])('rejects the empty file in %s', async (flags) => {
    const { run } = await createRemoteWorld();
    await writeEncryptedKey();
    await writeFile('blank', '\n');
    const stderr = expect.stringContaining('blank" is empty') as string;
    expect(await run('remote:add', `prod --connect zk1 ${flags}`)).toMatchObject({ exitCode: 2, stderr });
  });

  it('does not suggest the variable for a passphrase, which a remote ignores', async () => {
    const { run } = await createRemoteWorld();
    await writeEncryptedKey();
    const flags = '--connect zk1 --tls-ca ca.pem --tls-cert ca.pem --tls-key me.key';
    expect((await run('remote:add', `prod ${flags}`)).stderr).toMatch(/Try: +Pass --tls-passphrase-file FILE\n$/);
    expect((await run('znode:ls', `/ ${flags}`)).stderr).toContain('or set ZKD_TLS_PASSPHRASE');
  });

  it('suggests a command that relies on the stored settings', async () => {
    const { run } = await createRemoteWorld();
    const { stderr } = await run('remote:add', 'prod --connect zk1 --auth-file auth --via ssh://bastion');
    expect(stderr).toMatch(/zkd znode ls \/ --cluster prod$/m);
  });

  it('warns about the settings that --replace drops', async () => {
    const { run, prepare } = await createRemoteWorld();
    await prepare('remote:add', 'prod --connect zk1 --via ssh://bastion --protect');
    const replace = async (line: string) => (await run('remote:add', `prod --connect zk2 --replace ${line}`)).stderr;
    expect(await replace('--via ssh://other --protect')).not.toContain('loses');
    expect(await replace('--auth-file auth --dry-run')).toContain('would lose --via,');
    expect(await replace('--auth-file auth')).toContain('loses --via,');
  });

  it('can be repeated, but changes a remote only with --replace', async () => {
    const { run, prepare, listed } = await createRemoteWorld();
    await prepare('remote:add', 'prod --connect zk1 --protect');
    const again = await run('remote:add', 'prod --connect zk1:2181 --protect --json');
    expect(JSON.parse(again.stdout)).toMatchObject({ changed: false });
    expect((await run('remote:add', 'prod --connect zk2')).exitCode).toBe(4);
    expect(await listed()).toMatchObject([{ connect: 'zk1:2181', protected: true }]);
    await prepare('remote:add', 'prod --connect zk2 --replace');
    expect(await listed()).toMatchObject([{ connect: 'zk2:2181' }]);
  });

  it('keeps the protection of a replaced remote, even of a damaged one, until --no-protect', async () => {
    const { prepare, listed, store } = await createRemoteWorld();
    await store(JSON.stringify({ version: 1, remotes: { prod: { connect: 7, protect: true } } }));
    for (const [flags, isProtected] of [
      ['', true],
      ['', true],
      ['--no-protect', false],
      ['', false],
    ] as const) {
      await prepare('remote:add', `prod --connect zk2 --replace ${flags}`);
      expect(await listed()).toMatchObject([{ connect: 'zk2:2181', protected: isProtected }]);
    }
  });

  it.each([
    ['an invalid name', 'Prod --connect zk1', 2],
    ['the name of an ensemble', 'zk --connect zk1', 4],
    ['a missing file', 'prod --connect zk1 --auth-file missing', 2],
    ['a device', 'prod --connect zk1 --auth-file /dev/null', 2],
    ['a file without credentials', 'prod --connect zk1 --auth-file keys.yaml', 2],
    ['a certificate without a CA', 'prod --connect zk1 --tls-cert auth', 2],
    ['two tunnels', 'prod --connect zk1 --via ssh://a --via-command tunnel', 2],
    ['a program in the working directory', 'prod --connect zk1 --via-command ./tunnel', 2],
  ])('rejects %s', async (_, line, exitCode) => {
    const { run } = await createRemoteWorld();
    expect(await run('remote:add', line)).toMatchObject({ exitCode, mutations: [] });
  });

  it('works without an engine', async () => {
    const { folder, listed } = await createRemoteWorld();
    const noEngine = new ZkdError('engine-unavailable', 'No engine');
    const options = { env: { XDG_CONFIG_HOME: folder } };
    expect((await runCommand('remote:add', ['prod', '--connect', 'zk1'], noEngine, options)).exitCode).toBe(0);
    expect(await listed()).toHaveLength(1);
  });

  it('loses no remote if several commands run at once', async () => {
    const { prepare, listed } = await createRemoteWorld();
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    await Promise.all(names.map((name) => prepare('remote:add', `${name} --connect ${name}`)));
    expect((await listed()).map(({ name }) => name)).toEqual(names);
  });

  it('continues after a command that was killed while it wrote', async () => {
    const { prepare, file, folder } = await createRemoteWorld();
    await mkdir(`${file}.lock`, { recursive: true });
    await utimes(`${file}.lock`, 0, 0);
    await writeFile(`${file}.part`, '{"vers');
    await prepare('remote:add', 'prod --connect zk1');
    expect(await readdir(join(folder, 'zkd'))).toEqual(['remotes.json']);
  });
});
