/** Builds the archive with this machine's Node, installs it as an ordinary user, and uses it where there is no Node. */
// @module-tag root
// @module-tag portable-node
import { createHash } from 'node:crypto';
import { chmod, cp, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { startRealm } from '../support/machines/kerberos-realm.js';
import { startKerberosServers } from '../support/machines/kerberos-servers.js';
import { DEFAULT_SOCKET, ENGINE_SOCKET } from '../support/machines/machine.js';
import { portableNode } from '../support/machines/portable-node.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { findCodeBlock, readManual } from '../support/scenarios/manual-section.js';
import { readWorkflow } from '../support/workflows.js';
import { zkd } from '../support/zkd.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const ensembles = useEnsembles();
const USER = 4711;
const NODE_LICENCE = 'The licence of Node.js';
const PLATFORM = `${process.platform}-${process.arch}`;

let folder: string;
let release: string;
let home: string;
let program: string;
/** The folder of the installed version. */
let installed: string;

async function makeFolder(name: string): Promise<string> {
  const path = await mkdtemp(join(folder, `${name} `));
  await chmod(path, 0o777);
  return path;
}

/** Pipes the installer into sh, as the one-line installation does. */
async function install(from: string, env: Readonly<Record<string, string>> = {}) {
  const input = await readFile(join(release, 'install.sh'));
  const variables = { HOME: home, PATH: '/usr/bin:/bin', ...env };
  const options = { input, uid: USER, gid: USER, cwd: '/', env: variables, extendEnv: false, reject: false } as const;
  return execa('sh', ['-s', '--', '--from', from], options);
}

/** Creates another release, whose zkd is a shell script. */
async function makeRelease(script: string): Promise<string> {
  const other = await makeFolder('other');
  const name = `zkd-99.0.0-${PLATFORM}`;
  for (const file of ['bin/zkd', 'libexec/node']) {
    await mkdir(dirname(join(other, name, file)), { recursive: true });
    await writeFile(join(other, name, file), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  await execa('tar', ['-czf', `${name}.tar.gz`, name], { cwd: other });
  await execa('sha256sum', [`${name}.tar.gz`], { cwd: other, stdout: { file: join(other, 'SHA256SUMS') } });
  return other;
}

/** Lays out this machine's Node like an official release, because not every installation keeps the licence. */
async function unpackNode(): Promise<string> {
  const node = join(folder, 'node/bin/node');
  await cp(portableNode(), node);
  await writeFile(join(folder, 'node/LICENSE'), NODE_LICENCE);
  return node;
}

/** Returns the options of `docker run` that add the one library which Node needs and the image does not have. */
async function mountLibatomic(): Promise<string[]> {
  const { stdout } = await execa('ldd', [portableNode()]);
  const paths = stdout.match(/\/\S+\/libatomic\.so\.1/g) ?? [];
  return paths.map((path) => `--volume=${path}:/usr/lib/libatomic.so.1:ro`);
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-archive-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  await chmod(folder, 0o755);
  release = join(folder, 'release');
  await execa('npm', ['run', 'archive', '--', '--node', await unpackNode(), '--out', release], { cwd: root });
  home = await makeFolder('home');
  program = join(home, '.local/bin/zkd');
  const { exitCode, stdout, stderr } = await install(`file://${release}`);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  installed = join(home, '.local/lib/zkd', ...(await readdir(join(home, '.local/lib/zkd'))));
  expect(await readdir(home), 'the installer writes no code cache').toEqual(['.local']);
  expect(stdout).toContain(`export PATH="${home}/.local/bin:$PATH"`);
}, 300_000);

it('the archive has an unchanged Node with its licence', async () => {
  const libexec = join(installed, 'libexec');
  const digestOf = async (path: string) =>
    createHash('sha256')
      .update(await readFile(path))
      .digest('hex');
  expect(await digestOf(join(libexec, 'node'))).toBe(await digestOf(portableNode()));
  expect(await readFile(join(libexec, 'node.LICENSE'), 'utf8')).toBe(NODE_LICENCE);
});

it('no archive is built with an older Node', async () => {
  const node = join(folder, 'old-node');
  const description = JSON.stringify({ path: node, platform: PLATFORM, release: 24, isSingleFile: true });
  await writeFile(node, `#!/bin/sh\necho '${description}'\n`, { mode: 0o755 });
  const args = ['run', 'archive', '--', '--node', node, '--out', join(folder, 'old')];
  const { exitCode, stderr } = await execa('npm', args, { cwd: root, reject: false });
  expect(exitCode).toBe(2);
  expect(stderr).toContain('is Node.js 24, but zkd needs 26 or later');
});

it('the launcher of an unpacked archive works through a relative link to a link', async () => {
  const links = await makeFolder('links');
  await symlink(join(installed, 'bin/zkd'), join(links, 'first'));
  await symlink('first', join(links, 'zkd'));
  expect((await execa(join(links, 'zkd'), ['--version'])).stdout).toMatch(/^zkd\//);
});

it('a command gets variables whose names the shell of the launcher does not accept', async () => {
  const { cluster } = await ensembles.share(1);
  const variables = { 'db.url': 'jdbc:x?a=b', 'two-lines': 'first\nSECOND=é' };
  const print = [process.execPath, '--print', 'JSON.stringify(process.env)'];
  for (const launcher of [program, join(installed, 'bin/zkd')]) {
    const args = ['lock', 'run', '/variables', '--connect', cluster.connect, '--', ...print];
    const env = JSON.parse((await execa(launcher, args, { env: variables })).stdout) as object;
    expect(env).toMatchObject(variables);
    expect(env).not.toHaveProperty('ZKD_DROPPED_VARIABLES');
  }
});

describe('the installer', () => {
  async function expectRejected(from: string, problem: string, env = {}): Promise<void> {
    const before = await readdir(join(home, '.local/lib/zkd'));
    expect(await install(from, env)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(problem) as string });
    expect(await readdir(join(home, '.local/lib/zkd'))).toEqual(before);
    expect((await execa(program, ['--version'])).stdout).toMatch(/^zkd\//);
  }

  it('keeps the old version if a download is damaged or missing', async () => {
    const other = await makeRelease('echo new');
    await writeFile(join(other, `zkd-99.0.0-${PLATFORM}.tar.gz`), 'cut off');
    await expectRejected(other, 'is damaged');
    await expectRejected(`file://${folder}/nothing`, 'cannot get SHA256SUMS');
  });

  it('keeps the old version if the new one does not run on this system', async () => {
    await expectRejected(await makeRelease('exit 127'), 'does not run here');
    const programs = await makeFolder('programs');
    await writeFile(join(programs, 'uname'), '#!/bin/sh\necho Plan9\n', { mode: 0o755 });
    await expectRejected(release, 'no archive for Plan9', { PATH: `${programs}:/usr/bin:/bin` });
  });

  it('prints a line for the PATH that works with any prefix, and omits it if the PATH has that zkd', async () => {
    const prefix = await makeFolder('$a "b" `c` \\');
    const args = [join(release, 'install.sh'), `--from=${await makeRelease('echo new')}/`, `--prefix=${prefix}/`];
    const line = (await execa('sh', args)).stdout.split('\n').at(-1);
    expect((await execa('sh', ['-c', `${line}; command -v zkd`])).stdout).toBe(`${prefix}/bin/zkd`);
    expect((await execa('sh', args, { env: { PATH: `${prefix}/bin:/usr/bin:/bin` } })).stdout).not.toContain('PATH');
  });

  it('removes the work folder of a killed installer, but not that of a running one', async () => {
    const prefix = await makeFolder('prefix');
    const versions = join(prefix, 'lib/zkd');
    for (const name of ['.install.killed', '.install.running']) await mkdir(join(versions, name), { recursive: true });
    await utimes(join(versions, '.install.killed'), 0, 0);
    await execa('sh', [join(release, 'install.sh'), '--from', await makeRelease('echo new'), '--prefix', prefix]);
    expect((await readdir(versions)).filter((name) => name.startsWith('.'))).toEqual(['.install.running']);
  });

  it('upgrades and downgrades without changing the files of a running version', async () => {
    const running = join(installed, 'bin/zkd');
    const { ino } = await stat(running);
    expect((await install(await makeRelease('echo new'))).exitCode).toBe(0);
    expect((await execa(program, ['--version'])).stdout).toBe('new');
    expect((await execa(running, ['cluster', '--help'])).stdout).toContain('cluster up');
    expect((await install(release)).exitCode).toBe(0);
    expect((await execa(program, ['--version'])).stdout).toMatch(/^zkd\//);
    expect((await stat(running)).ino).toBe(ino);
  });
});

it("the Action's script installs the release of its own version, and extends the PATH", async () => {
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { version: string };
  const { runs } = parse(await readFile(join(root, 'action.yml'), 'utf8')) as { runs: { steps: [{ run: string }] } };
  const repository = await mkdtemp(join(folder, 'repository-'));
  await cp(await makeRelease('echo installed'), join(repository, `releases/download/v${version}`), { recursive: true });
  const paths = join(repository, 'paths');
  const runner = { GITHUB_ACTION_PATH: root, GITHUB_PATH: paths, RUNNER_TEMP: repository };
  await execa('sh', ['-ec', runs.steps[0].run], { env: { ...runner, FROM: '', REPOSITORY: `file://${repository}` } });
  expect((await execa(join((await readFile(paths, 'utf8')).trim(), 'zkd'))).stdout).toBe('installed');
});

it("the release workflow's step loads koffi from the installed archive, and fails without it", async () => {
  const step = readWorkflow('release.yml').jobs['start']?.steps?.find(({ name }) => name === 'Load koffi');
  const temporary = await makeFolder('runner');
  const prefix = join(temporary, 'zkd');
  await execa('sh', [join(release, 'install.sh'), '--from', release, '--prefix', prefix]);
  const runStep = () => execa('bash', ['-ec', step?.run ?? ''], { env: { RUNNER_TEMP: temporary }, reject: false });
  expect(await runStep()).toMatchObject({ exitCode: 0 });

  const [version = ''] = await readdir(join(prefix, 'lib/zkd'));
  await rm(join(prefix, 'lib/zkd', version, 'libexec/zkd/dist/node_modules'), { recursive: true });
  expect(await runStep()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('no-binding') as string });
});

describe('in a read-only container without Node, an ordinary user', () => {
  let container: string;
  let name: string;
  const inside = (script: string) => execa('docker', ['exec', container, 'sh', '-ec', script]);

  beforeAll(async () => {
    name = ensembles.name();
    container = `${name}-job`;
    ensembles.defer(() => docker('rm', '--force', '--volumes', container));
    const variables = [`PATH=${dirname(program)}:/usr/bin`, `ZKD_CLUSTER=${name}`, `ZKD_CLUSTER_IMAGE=${IMAGE}`];
    const options = [
      ...[
        '--read-only',
        '--init',
        '--network=host',
        `--user=${USER}`,
        `--group-add=${(await stat(ENGINE_SOCKET)).gid}`,
      ],
      ...[`${tmpdir()}:${tmpdir()}:ro`, `${ENGINE_SOCKET}:${DEFAULT_SOCKET}`].map((mount) => `--volume=${mount}`),
      ...(await mountLibatomic()),
      ...[...variables, 'ZKD_SIZE=1', 'ZKD_CLIENT_PORT=auto'].map((variable) => `--env=${variable}`),
    ];
    await docker('run', '--detach', '--name', container, ...options, '--entrypoint=sleep', IMAGE, 'infinity');
  });

  it('starts an ensemble, and lists its containers and locks', async () => {
    const { stdout } = await inside('zkd cluster up; zkd containers ls; zkd lock inspect');
    expect(stdout).toContain(`${name}: up`);
  });

  it('holds a lock, whose watchdog ends the command after SIGKILL to zkd', async () => {
    const job = `trap "echo guarded" USR2; command -v node || echo "started $PPID $$"; while :; do sleep 0.2; done`;
    const holder = inside(`zkd lock run /lock --grace 1s -- sh -c '${job}'`);
    const ended = holder.catch(() => 'It is killed');
    let output = '';
    holder.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await expect.poll(() => output).toMatch(/^started \d+ \d+\n/);
    const [, zkdPid, jobPid] = output.split(/\s/);
    // zkd forwards signals only after it has named the command to the watchdog.
    await inside(`kill -USR2 ${zkdPid}`);
    await expect.poll(() => output).toContain('guarded');
    await inside(`kill -KILL ${zkdPid}`);
    await expect.poll(async () => (await inside('ls /proc')).stdout.split('\n')).not.toContain(jobPid);
    await ended;
  });

  it('serves the web UI', async () => {
    const ui = inside('echo $$; exec zkd ui --no-open');
    const ended = ui.catch(() => 'It is interrupted');
    let output = '';
    ui.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await expect.poll(() => output).toMatch(/http:\S+\n/);
    const [pid, url = ''] = output.split('\n');
    onTestFinished(async () => {
      await inside(`kill -INT ${pid}`);
      await ended;
    });
    const [, script = ''] = /<script[^>]* src="([^"]+)"/.exec(await (await fetch(url)).text()) ?? [];
    expect((await fetch(new URL(script, url))).headers.get('content-type')).toContain('javascript');
  });

  it('logs in with Kerberos', { tags: ['kerberos'] }, async () => {
    const realm = await startRealm(ensembles);
    const keytab = await realm.addPrincipals('alice.keytab', 'alice');
    const { connect } = await startKerberosServers(ensembles, realm, { size: 1 });
    const flags = ['--connect', connect, '--auth-file', keytab, '--timeout', '30s'];
    const create = `zkd znode create /hers secret --acl auth::cdrwa ${flags.join(' ')}`;
    await inside(`unset ZKD_CLUSTER; KRB5_CONFIG=${realm.env.KRB5_CONFIG} ${create}`);
    expect((await zkd(['znode', 'acl', 'get', '/hers', ...flags], { env: realm.env })).stdout).toMatch(/sasl\W+alice/);
  });
});

it("the README's lines put the clone's zkd on the PATH, and write only into the home folder", async () => {
  const block = findCodeBlock(readManual('README.md'), 'npm run quickstart\n');
  const lines = block.replaceAll(/^npm .*/gm, '');
  const own = await makeFolder('own');
  const { stdout } = await execa('sh', ['-ec', `${lines}\ncommand -v zkd; zkd --version`], {
    cwd: root,
    env: { HOME: own },
  });
  expect(stdout.split('\n')).toEqual([`${own}/.local/bin/zkd`, expect.stringMatching(/^zkd\//)]);
});
