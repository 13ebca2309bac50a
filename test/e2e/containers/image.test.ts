/** The container image of zkd, and the compose file of the manual that runs an agent in it. */
// @module-tag bridge
// @module-tag apt
// @module-tag compose
// @module-tag gcc
// @module-tag portable-node
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { COMPOSE } from '../../support/machines/machine.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';
import { registryScenario } from '../../support/scenarios/registry.js';
import { docker, useEnsembles } from '../../support/scenario.js';
import { startSshd } from '../../support/machines/sshd.js';
import { useZkdImage } from '../../support/machines/zkd-image.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const ensembles = useEnsembles();
const image = useZkdImage();

it('runs the agent of the compose file in the manual, as an ordinary user', async () => {
  const { cluster } = await ensembles.share();
  const session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  const { serve, waitForRegistered } = registryScenario({
    ensembles,
    cluster,
    session: () => session,
    topic: 'docker',
  });

  const file = findCodeBlock(readManual('docs/services.md'), '# compose.yaml\n');
  const folder = await mkdtemp(join(tmpdir(), 'zkd-compose-'));
  // The image and the ensemble have other names here.
  await writeFile(
    join(folder, 'compose.yaml'),
    file
      .replace('image: zkd', `image: ${image}`)
      .replace('ZKD_CLUSTER: zk', `ZKD_CLUSTER: ${cluster.name}`)
      .replaceAll('zkd-zk', `zkd-${cluster.name}`),
  );
  const compose = (...args: string[]) =>
    execa(COMPOSE, ['--project-name', `${cluster.name}-agent`, ...args], { cwd: folder });
  ensembles.defer(async () => {
    await compose('down', '--timeout', '5');
    await rm(folder, { recursive: true });
  });
  await compose('up', '--detach');

  await waitForRegistered(await serve('a', '--label', 'zkd.service=web'));
  const agent = (await compose('ps', '--quiet')).stdout;
  const user = await docker('exec', agent, 'stat', '--format', '%u', '/proc/1');
  expect(user).toBe('1000');
});

it('runs for a user that the image does not know, and without an engine', async () => {
  expect(await docker('run', '--rm', '--user', '4711:4711', image, 'cluster', '--help')).toContain('cluster up');
  expect(await docker('run', '--rm', image, '--version')).toMatch(/^zkd\//);
});

it.each(['0', '1000', '65534', '4711'])('has a home folder for zkd and ssh under the user id %s', async (user) => {
  const run = (...args: string[]) => docker('run', '--rm', `--user=${user}`, ...args);
  await run(image, 'remote', 'add', 'prod', '--connect', '127.0.0.1:1');
  expect(await run('--env=HOME=/opt', '--entrypoint=ssh', image, '-G', 'server')).toContain('/opt/.ssh/known_hosts');
});

it('passes HOME and variables with dots to a command', async () => {
  const { cluster } = await ensembles.share();
  const options = ['--network=host', '--env=HOME=/opt', '--env=db.url=pg'];
  const command = ['lock', 'run', '/image', '--connect', cluster.connect, '--', 'printenv', 'HOME', 'db.url'];
  expect(await docker('run', '--rm', ...options, image, ...command)).toBe('/opt\npg');
});

it('has the public CAs for kubectl', async () => {
  const bundle = await docker('run', '--rm', '--entrypoint=cat', image, '/etc/ssl/certs/ca-certificates.crt');
  expect(bundle.match(/^-----BEGIN CERTIFICATE-----$/gm)?.length).toBeGreaterThan(50);
});

it('has zkd, kubectl and GSSAPI for a command that replaces the entry point', async () => {
  const script = 'zkd --version; kubectl version --client; ls /usr/lib/*/libgssapi_krb5.so.2';
  const output = await docker('run', '--rm', '--user=4711', '--read-only', '--entrypoint=sh', image, '-ec', script);
  expect(output).toMatch(/^zkd\/.*^Client Version: v1\..*libgssapi/ms);
});

it('connects through ssh as a user that the image does not know', { tags: ['sshd', 'root'] }, async () => {
  const { cluster } = await ensembles.share();
  const folder = await mkdtemp(join(tmpdir(), 'zkd-image-ssh-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  const sshd = await startSshd(folder);
  ensembles.defer(() => sshd.close());
  const home = join(folder, 'home');
  await mkdir(join(home, '.ssh'), { recursive: true });
  await copyFile(join(folder, 'user_key'), join(home, '.ssh/id_ed25519'));
  await copyFile(join(folder, 'known_hosts'), join(home, '.ssh/known_hosts'));
  await execa('chown', ['--recursive', '4711', home]);

  const options = [
    '--user=4711',
    '--read-only',
    '--tmpfs=/tmp',
    '--network=host',
    `--volume=${home}:/home/me:ro`,
    '--env=HOME=/home/me',
  ];
  const target = ['--connect', cluster.connect, '--via', `ssh://root@${sshd.address}:${sshd.port}`];
  expect(await docker('run', '--rm', ...options, image, 'znode', 'ls', '/', ...target)).toContain('zookeeper');
});

it('the build gives apt a network for the official base, and shows why apt has failed', async () => {
  const base = `${image}-base`;
  const apt = 'case "$*" in *unknown*) echo no such package; exit 100;; esac; ls /sys/class/net >/networks';
  const input = `FROM ${image}\nRUN echo '${apt}' >/usr/bin/apt-get && chmod +x /usr/bin/apt-get`;
  await execa('docker', ['build', '--tag', base, '-'], { input });
  onTestFinished(async () => {
    await docker('rmi', base);
  });
  const install = (packages: string) =>
    execa(process.execPath, [join(root, 'bin/lib/release/image-base.js'), base, packages], { reject: false });

  const { stdout: id } = await install('openssh-client');
  onTestFinished(async () => {
    await docker('rmi', id);
  });
  expect(await docker('run', '--rm', '--entrypoint=cat', id, '/networks')).toContain('eth0');
  expect(await install('unknown')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/^no such package/m) as string,
  });
});

it('the build prints its help, and rejects an unknown flag, without an engine', async () => {
  const build = (flag: string) =>
    execa(join(root, 'bin/images/zkd/build'), [flag], { env: { DOCKER_HOST: 'unix:///nothing' }, reject: false });
  expect(await build('--help')).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Usage: /) as string });
  expect(await build('--tag')).toMatchObject({ exitCode: 2 });
});
