/** Makes a release in a copy of the sources. A folder stands in for the downloads of Node. */
import { appendFile, copyFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { commitSources, Home } from '../support/machines/installation.js';
import { portableNode } from '../support/machines/portable-node.js';

const PLATFORMS = ['darwin-arm64', 'darwin-x64', 'linux-arm64', 'linux-x64'];
const AUTHOR = {
  GIT_AUTHOR_NAME: 'zkd',
  GIT_AUTHOR_EMAIL: 'zkd@localhost',
  GIT_COMMITTER_NAME: 'zkd',
  GIT_COMMITTER_EMAIL: 'zkd@localhost',
};
let folder: string;
let sources: string;
let downloads: string;

const run = (program: string, ...args: string[]) =>
  execa(program, args, {
    cwd: sources,
    env: {
      ...AUTHOR,
      ZKD_NODE_ARCHIVES: `file://${folder}`,
      NODE_EXTRA_CA_CERTS: process.env['CERTIFICATES_FOR_NPM'] ?? '',
    },
    reject: false,
  });
const release = (...args: string[]) => run('npm', 'run', '--silent', 'release', '--', ...args);
const git = async (...args: string[]): Promise<string> => (await run('git', ...args)).stdout;
const listTarball = async (name: string): Promise<string> => (await run('tar', '-tzf', `release/${name}`)).stdout;

/** This machine's Node stands in for that of its platform. For the others, a text file does. */
async function writeDownloads(): Promise<void> {
  await mkdir(downloads);
  for (const platform of PLATFORMS) {
    const name = `node-v26.0.0-${platform}`;
    await mkdir(join(downloads, name, 'bin'), { recursive: true });
    await writeFile(join(downloads, name, 'LICENSE'), 'The licence');
    const node = join(downloads, name, 'bin/node');
    if (platform === `${process.platform}-${process.arch}`) await copyFile(portableNode(), node);
    else await writeFile(node, platform, { mode: 0o755 });
    await execa('tar', ['-czf', `${name}.tar.gz`, name], { cwd: downloads });
  }
  await execa('sh', ['-c', 'sha256sum *.tar.gz >SHASUMS256.txt'], { cwd: downloads });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-release-'));
  downloads = join(folder, 'latest-v26.x');
  await writeDownloads();
  sources = fileURLToPath((await commitSources(folder)).replace('git+', ''));
  await symlink(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(sources, 'node_modules'));
  await appendFile(join(sources, '.git/info/exclude'), 'node_modules\n');
  return () => rm(folder, { recursive: true });
}, 300_000);

it('changes nothing without a section in the changelog, with uncommitted changes, or with a damaged Node', async () => {
  expect((await release('9.8.7')).stderr).toContain('"## 9.8.7"');
  const changelog = await readFile(join(sources, 'CHANGELOG.md'), 'utf8');
  await writeFile(join(sources, 'CHANGELOG.md'), changelog.replace('\n## ', '\n## 9.8.7\n\nThe news.\n\n## '));
  expect((await release('9.8.7')).stderr).toContain('commit or remove these changes');
  await git('commit', '--all', '--message', 'Write the changelog');
  expect((await release('v9.8.7', '--check')).stderr).toContain('not 9.8.7');

  const node = join(downloads, 'node-v26.0.0-darwin-x64.tar.gz');
  const intact = await readFile(node);
  await appendFile(node, 'damage');
  expect(await release('9.8.7')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('checksum') as string });
  await writeFile(node, intact);
  expect([await git('status', '--porcelain'), await git('tag')]).toEqual(['', '']);
});

it('commits and tags the version, and builds files that install', async () => {
  const { exitCode, stdout, stderr } = await release('9.8.7');
  expect([exitCode, stdout], stderr).toEqual([0, expect.stringContaining('git push --atomic origin HEAD v9.8.7')]);
  expect([await git('status', '--porcelain'), await git('describe')]).toEqual(['', 'v9.8.7']);
  const archives = PLATFORMS.map((platform) => `zkd-9.8.7-${platform}.tar.gz`);
  const files = ['SHA256SUMS', 'install.sh', 'notes.md', ...archives, 'zkd-9.8.7.tgz'];
  expect((await readdir(join(sources, 'release'))).sort()).toEqual(files);
  await execa('sha256sum', ['--check', 'SHA256SUMS'], { cwd: join(sources, 'release') });

  const binariesIn = async (name: string) =>
    new Set((await listTarball(name)).match(/(?<=koffi-)\w+-\w+(?=.*\.node$)/gm));
  expect(await binariesIn('zkd-9.8.7.tgz')).toEqual(new Set(PLATFORMS));
  expect(await listTarball('zkd-9.8.7.tgz')).toContain('/musl_x64/koffi.node');
  expect(await binariesIn('zkd-9.8.7-darwin-arm64.tar.gz')).toEqual(new Set(['darwin-arm64']));

  expect((await run('sh', 'release/install.sh', '--prefix', join(folder, 'prefix'))).exitCode).toBe(0);
  expect((await run(join(folder, 'prefix/bin/zkd'), '--version')).stdout).toMatch(/^zkd\/9\.8\.7 /);
  const home = await Home.create();
  onTestFinished(() => home.remove());
  expect(await home.install(join(sources, 'release/zkd-9.8.7.tgz'))).toMatchObject({ exitCode: 0, stderr: '' });
  expect((await home.run(['zkd', 'cluster', '--help'])).stdout).toContain('cluster up');
});

it('builds the same tag again in the workflow, with the address of the repository', async () => {
  const head = await git('rev-parse', 'HEAD');
  const { exitCode, stderr } = await release('v9.8.7', '--check', '--repository', 'https://example.test/owner/zkd');
  expect(exitCode, stderr).toBe(0);
  expect([await git('status', '--porcelain'), await git('rev-parse', 'HEAD')]).toEqual(['', head]);
  const installer = await readFile(join(sources, 'release/install.sh'), 'utf8');
  expect(installer).toContain("from='https://example.test/owner/zkd/releases/download/v9.8.7'");
  expect(await readFile(join(sources, 'release/notes.md'), 'utf8')).toBe('The news.\n\n');

  await git('commit', '--allow-empty', '--message', 'Continue');
  expect((await release('9.8.7')).stderr).toContain('already names other sources');
});
