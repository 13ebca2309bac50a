// @module-tag linux
/** A zoo.cfg and a JAAS file from a compose project work with the stock image. */
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { IMAGE, SMALL_LOGS, docker, expectNothingLeft, up, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const SINGLE = ['--size', '1', '--image', IMAGE, '--client-port', 'auto', ...SMALL_LOGS];
const JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_shop="secret"; };';
const ZOO_CFG = `dataDir=/var/lib/zookeeper
fips-mode=false
authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
`;
const SPEC = `volume: [./jaas.conf:/conf/jaas.conf:ro]
javaOptions: -Djava.security.auth.login.config=/conf/jaas.conf
`;
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-own-files-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'zoo.cfg'), ZOO_CFG);
  await chmod(join(folder, 'zoo.cfg'), 0o644);
  await writeFile(join(folder, 'zkd.yaml'), SPEC);
  await writeFile(join(folder, 'jaas.conf'), JAAS);
  await chmod(join(folder, 'jaas.conf'), 0o644);
});

it('a server takes its logins from a mounted file, which a restore does not mount', async () => {
  const name = ensembles.name();
  const files = ['--file', join(folder, 'zkd.yaml'), '--zoo-cfg', join(folder, 'zoo.cfg')];
  const created = await zkd(['cluster', 'up', name, ...SINGLE, ...files]);
  expect([created.exitCode, created.stderr]).toEqual([0, expect.stringContaining('Skipped dataDir')]);
  const list = (password: string) =>
    zkd(['znode', 'ls', '/', '--cluster', name], { env: { ZKD_AUTH: `sasl:shop:${password}` } });
  expect([(await list('secret')).exitCode, (await list('wrong')).exitCode]).toEqual([0, 11]);
  expect((await up(name, ...files)).changed).toBe(false);

  const backup = join(folder, 'zk.tar.gz');
  expect((await zkd(['cluster', 'backup', backup, '--cluster', name])).exitCode).toBe(0);
  const copy = ensembles.name();
  const restored = await zkd(['cluster', 'restore', backup, copy, '--java-options', 'none']);
  expect([restored.exitCode, restored.stderr]).toEqual([0, expect.stringContaining(`--volume ${folder}/jaas.conf:`)]);
  expect(await docker('inspect', `zkd-${copy}-1`)).not.toContain(folder);

  // Without the host's file, Docker reports all files of the container as missing, including the data.
  await docker('stop', `zkd-${name}-1`);
  await rm(join(folder, 'jaas.conf'));
  const withoutFile = await zkd(['cluster', 'up', name]);
  expect([withoutFile.exitCode, withoutFile.stderr]).toEqual([1, expect.stringContaining('host path is missing')]);
  await writeFile(join(folder, 'jaas.conf'), JAAS);
  await chmod(join(folder, 'jaas.conf'), 0o644);
  await up(name);
});

it('a server that accepts a SASL login, but ignores it in ACLs, gets the advice to set the provider', async () => {
  const name = ensembles.name();
  await up(name, ...SINGLE, '--file', join(folder, 'zkd.yaml'), '--set', 'fips-mode=false');
  const asShop = (...args: string[]) =>
    zkd(['znode', ...args, '--cluster', name], { env: { ZKD_AUTH: 'sasl:shop:secret' } });
  expect(await asShop('create', '/private', '--acl', 'world:anyone:a', '--yes')).toMatchObject({ exitCode: 0 });
  const { exitCode, stderr } = await asShop('get', '/private');
  expect([exitCode, stderr]).toEqual([11, expect.stringContaining('authProvider.sasl=')]);
});

it('a file that the servers could not read is reported before anything is created', async () => {
  const name = ensembles.name();
  await writeFile(join(folder, 'private'), JAAS, { mode: 0o000 });
  const upWith = (file: string) => zkd(['cluster', 'up', name, ...SINGLE, '-v', `${join(folder, file)}:/etc/a:ro`]);
  expect(await upWith('missing')).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('does not exist') as string,
  });
  expect(await upWith('private')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('may not read') as string,
  });
  await expectNothingLeft(name);
});

it('a path that cannot be mounted at its target is rejected before a member is replaced', async () => {
  const name = ensembles.name();
  const subfolder = join(folder, 'folder');
  await mkdir(subfolder, { mode: 0o755 });
  await up(name, ...SINGLE, '-v', `${subfolder}:/conf/a:ro`);
  const readState = () => docker('inspect', '--format', '{{.Id}} {{.State.Status}}', `zkd-${name}-1`);
  const before = await readState();
  for (const volume of [`${folder}/zoo.cfg:/conf/a:ro`, `${subfolder}:/etc/passwd:ro`]) {
    const { exitCode, stderr } = await zkd(['cluster', 'up', name, '--yes', '-v', volume]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('in the members')]);
  }
  expect(await readState()).toBe(before);
});

it('a resize of servers that require SASL fails with a command that finishes it', async () => {
  const name = ensembles.name();
  const provider = 'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
  await up(name, ...SINGLE, '--growable', '--set', provider, '--set', 'sessionRequireClientSASLAuth=true');
  const { exitCode, stderr } = await zkd(['cluster', 'up', name, '--observers', '1']);
  const fix = `zkd cluster up ${name} --set sessionRequireClientSASLAuth=\n`;
  expect([exitCode, stderr]).toEqual([7, expect.stringContaining(fix)]);
  await up(name, '--set', 'sessionRequireClientSASLAuth=', '--yes');
  expect((await zkd(['cluster', 'status', name])).exitCode).toBe(0);
});
