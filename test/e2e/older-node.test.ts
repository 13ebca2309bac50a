/** The quick start and the test commands on a machine whose Node is too old for zkd. */
// @module-tag node-releases
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { CACHE } from '../support/machines/machine.js';
import { pretend } from '../support/machines/setup-sandbox.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const PRINT_RELEASE = 'console.log(Number.parseInt(process.versions.node), ...process.argv.slice(2));';

let clone: string;

async function writeProgram(path: string, text: string): Promise<void> {
  await mkdir(dirname(join(clone, path)), { recursive: true });
  await writeFile(join(clone, path), text, { mode: 0o755 });
}

const fakeMicromamba = (script: string): Promise<void> => writeProgram('shims/micromamba', `#!/bin/sh\n${script}\n`);

function envWithNode(release: number): Record<string, string> {
  const folders = [join(clone, 'shims'), join(CACHE, `node/${release}/bin`), process.env['PATH']];
  return { PATH: folders.join(delimiter), ZKD_CACHE_DIR: join(clone, 'cache'), ZKD_SETUP_ENGINE_DIR: clone };
}

function runScript(script: string, env = envWithNode(24)) {
  return execa('npm', ['run', '--silent', script], { cwd: clone, env, reject: false });
}

beforeEach(async () => {
  clone = await mkdtemp(join(tmpdir(), 'zkd-older-node-'));
  for (const part of ['bin', 'package.json']) await cp(join(root, part), join(clone, part), { recursive: true });
  for (const path of ['bin/lib/setup/main.js', 'bin/run.js', 'test/run.js']) await writeProgram(path, PRINT_RELEASE);
  await fakeMicromamba(`while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"
ln -s '${CACHE}/node/26/bin/node' "$2/bin"`);
  return () => rm(clone, { recursive: true });
});

it.each([
  ['quickstart', ['26 --yes --quickstart', '26 cluster up zk', '26 cluster status zk']],
  ['test', ['26']],
  ['test:all', ['26 --all']],
])('npm run %s downloads Node 26 once, and continues with it', async (script, lines) => {
  const notice = expect.stringMatching(/^node +using release 26/) as string;
  const first = await runScript(script);
  expect(first).toMatchObject({ exitCode: 0, stderr: '' });
  expect(first.stdout.split('\n')).toEqual([expect.stringContaining('unpacking release 26'), notice, ...lines]);
  await fakeMicromamba('exit 1');
  expect((await runScript(script)).stdout.split('\n')).toEqual([notice, ...lines]);
});

it('the printed command puts Node 26 on the PATH', async () => {
  const [command] = /export PATH=.*/.exec((await runScript('test')).stdout) ?? [];
  const { stdout } = await execa('sh', ['-c', `${command}; node --version`], { env: envWithNode(24) });
  expect(stdout).toMatch(/^v26\./);
});

it('nothing is downloaded or reported on Node 26', async () => {
  expect(await runScript('test', envWithNode(26))).toMatchObject({ exitCode: 0, stdout: '26' });
  expect(await readdir(clone)).not.toContain('cache');
});

it('a failed download shows its reason, and runs nothing', async () => {
  await fakeMicromamba('echo "no route to the mirror"; exit 1');
  const { exitCode, stdout, stderr } = await runScript('test');
  expect(exitCode).toBe(1);
  expect(stdout).toMatch(/^node +unpacking release 26 .*$/);
  expect(stderr).toContain('no route to the mirror');
  expect(stderr).toContain('zkd needs Node.js 26 or later');
});

it('the program gets a signal, and its exit code is passed on', async () => {
  const program = 'process.on("SIGTERM", () => process.exit(7)); console.error("ready"); setTimeout(() => {}, 60_000)';
  const args = ['bin/lib/setup/with-node.js', 'node', '--eval', program];
  const launcher = execa('node', args, { cwd: clone, env: envWithNode(24), reject: false });
  await once(launcher.stderr, 'data');
  launcher.kill('SIGTERM');
  expect(await launcher).toMatchObject({ exitCode: 7 });
});

it('nothing is downloaded on native Windows', async () => {
  const env = { ...envWithNode(24), ...pretend('process', 'platform', 'win32') };
  const args = ['bin/lib/setup/with-node.js', 'node', 'test/run.js'];
  const { exitCode, stdout, stderr } = await execa('node', args, { cwd: clone, env, reject: false });
  expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
  expect(stderr).toContain('use WSL2');
});
