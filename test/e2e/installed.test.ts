/** Packs zkd, and installs it. test/soak/installed.test.ts covers every installation method of the manual. */
// @module-tag node-releases
import { chown, cp, mkdir, mkdtemp, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  copySources,
  expectCommandsWork,
  expectVersion,
  expectWorking,
  Home,
  openStrangersRegistry,
  pack,
  type Packed,
} from '../support/machines/installation.js';
import { itInSoak } from '../support/run/long-forms.js';
import { useEnsembles } from '../support/scenario.js';
import { codeBlocksOf, readManual } from '../support/scenarios/manual-section.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const ensembles = useEnsembles();
const NPM_CLIENT = { ZKD_CLIENT: 'zookeeper' };

let folder: string;
let packed: Packed;
const homes: Home[] = [];
async function createHome(): Promise<Home> {
  const home = await Home.create();
  homes.push(home);
  return home;
}
async function installInNewHome(): Promise<Home> {
  const home = await createHome();
  const { exitCode, stderr } = await home.install(packed.archive);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  return home;
}
let installation: Promise<Home> | undefined;
/** Returns a home folder with the archive installed. It is shared, because npm is slower than most tests. */
const shareInstallation = (): Promise<Home> => (installation ??= installInNewHome());
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-installed-'));
  packed = await pack(folder);
});
afterAll(() => Promise.all([rm(folder, { recursive: true, force: true }), ...homes.map((home) => home.remove())]));

describe('the archive', () => {
  it('contains only the program and its documentation', async () => {
    const built = (await readdir(join(root, 'dist'), { recursive: true })).filter((file) =>
      /\.(m?js|css|html|svg)$|^node_modules\/@koromix\/.+\.(node|json|md)$/.test(file),
    );
    const entries = await readdir(join(root, 'docs'), { recursive: true, withFileTypes: true });
    const docs = entries.filter((entry) => entry.isFile());
    const expected = [
      ...['CHANGELOG.md', 'LICENSE', 'README.md', 'oclif.manifest.json', 'package.json'],
      ...['bin/run.js', 'bin/package.json', 'bin/lib/compiled.cjs'],
      ...['bin/completion/zkd.bash', 'bin/completion/zkd.zsh'],
      ...['package.json', 'THIRD-PARTY-NOTICES.txt', ...built].map((file) => `dist/${file}`),
      ...docs.map(({ parentPath, name }) => relative(root, join(parentPath, name))),
    ];
    expect(packed.files).toEqual(expected.sort());
  });

  it('has only the native binary for this machine', () => {
    expect(packed.files.filter((file) => file.endsWith('.node'))).toHaveLength(1);
  });

  it('has the licence notices of the libraries in it, and of their libraries', async () => {
    const { stdout: notices } = await execa('tar', ['-xOzf', packed.archive, 'package/dist/THIRD-PARTY-NOTICES.txt']);
    for (const file of [
      '@oclif/core/LICENSE',
      'chalk/license',
      'docker-modem/LICENSE',
      'koffi/LICENSE.txt',
      'yaml/LICENSE',
    ])
      expect(notices).toContain((await readFile(join(root, 'node_modules', file), 'utf8')).trim());
    expect(notices).not.toMatch(/^vitest /m);
  });

  it('is not marked as private, which only a real "npm publish" would reject', async () => {
    const { stdout } = await execa('tar', ['-xOzf', packed.archive, 'package/package.json']);
    expect(JSON.parse(stdout)).not.toHaveProperty('private');
  });
});

it('the installed package needs no compiler, no install scripts and no other packages', async () => {
  const home = await shareInstallation();
  expect(await readdir(join(home.folder, 'prefix/lib/node_modules'))).toEqual(['zkd']);
  await expect(readdir(join(home.package, 'node_modules'))).rejects.toThrow('ENOENT');
  await expectCommandsWork(home, (await ensembles.share()).cluster);
});

it("the installed package leaves an --env-file to the user's command", async () => {
  const home = await shareInstallation();
  const { connect } = (await ensembles.share()).cluster;
  const line = ['zkd', 'lock', 'run', '/env-file', 'echo', '--env-file=/missing'];
  expect(await home.run(line, { ZKD_CONNECT: connect })).toMatchObject({ exitCode: 0, stdout: '--env-file=/missing' });
});

it('ZKD_CLIENT=zookeeper without that package names the commands that install it', async () => {
  const home = await shareInstallation();
  const { connect } = (await ensembles.share()).cluster;
  const { exitCode, stderr } = await home.run(['zkd', 'znode', 'ls', '/'], { ...NPM_CLIENT, ZKD_CONNECT: connect });
  expect(exitCode).toBe(1);
  expect(stderr).toContain('npm install --global --prefix ~/.local --allow-scripts=zookeeper zookeeper');
});

describe('the compile cache of an installed zkd', () => {
  it('is named after the release of Node, survives concurrent starts, and is reused by later ones', async () => {
    const home = await shareInstallation();
    await rm(home.compiled, { recursive: true, force: true });
    const version = ['zkd', '--version'];
    for (const result of await Promise.all(Array.from({ length: 6 }, () => home.run(version))))
      expect(result).toMatchObject({ exitCode: 0, stderr: '' });
    const kept = await readdir(home.compiled);
    expect(kept.filter((name) => name.startsWith('v26'))).toEqual(kept);
    expect(kept.length).toBeGreaterThan(0);
    const times = () => Promise.all(kept.map(async (name) => (await stat(join(home.compiled, name))).ctimeMs));
    const before = await times();
    expect(await home.run(version)).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await times(), 'nothing is compiled again').toEqual(before);
  });

  it('is not reused for another installation whose files have the same length', async () => {
    const home = await shareInstallation();
    const main = join(home.package, 'dist/main.js');
    const text = await readFile(main, 'utf8');
    for (const word of ['one', 'two']) {
      await writeFile(main, `${text}\nprocess.stdout.write('${word} ');`);
      for (const start of ['first', 'second']) {
        expect((await home.run(['zkd', '--version'])).stdout, `${word}, ${start} start`).toMatch(
          new RegExp(`^${word} zkd/`),
        );
      }
    }
    await writeFile(main, text);
  });

  it('is rewritten if a block of it is lost', async () => {
    const home = await shareInstallation();
    await expectWorking(home);
    const entries = (await readdir(home.compiled)).filter((name) => name.startsWith('v26'));
    const main = join(home.compiled, entries.find((name) => name.endsWith('main.jsc')) ?? '');
    const { mtime } = await stat(main);
    const damaged = (await readFile(main)).fill(0, 200, 600);
    await writeFile(main, damaged);
    await utimes(main, mtime, mtime);
    await expectWorking(home);
    expect((await readFile(main)).subarray(200, 600)).not.toEqual(damaged.subarray(200, 600));
  });

  it('loses the entries of installations that are gone, and no other files', async () => {
    const home = await shareInstallation();
    await rm(home.compiled, { recursive: true, force: true });
    await mkdir(home.compiled, { recursive: true });
    const gone = ['v26%2Fgone%2Fzkd%2Fdist%2Fmain.jsc', 'v24-gone-zkd-dist-main.jsc'];
    const kept = [`v24${encodeURIComponent(join(home.package, 'dist/main.js'))}c`, 'notes.txt'];
    await Promise.all([...gone, ...kept].map((name) => writeFile(join(home.compiled, name), '')));
    await expectWorking(home);
    const names = await readdir(home.compiled);
    expect([...gone, ...kept].filter((name) => names.includes(name))).toEqual(kept);
  });

  it.each([
    ['a relative XDG_CACHE_HOME', { XDG_CACHE_HOME: 'cache' }],
    ['an empty HOME', { HOME: '' }],
  ])('is not created in the working folder with %s', async (_, variables) => {
    const home = await shareInstallation();
    const cwd = await mkdtemp(join(folder, 'work-'));
    const env = { HOME: await mkdtemp(join(folder, 'home-')), ...variables };
    await execa(process.execPath, [join(home.package, 'bin/run.js'), '--version'], { cwd, env, extendEnv: false });
    expect(await readdir(cwd)).toEqual([]);
  });

  it('is not created in the home folder of another user', { tags: ['root'] }, async () => {
    const home = await shareInstallation();
    const env = { HOME: await mkdtemp(join(folder, 'home-')) };
    await chown(env.HOME, 65_534, 65_534);
    await execa(process.execPath, [join(home.package, 'bin/run.js'), '--version'], { env, extendEnv: false });
    expect(await readdir(env.HOME)).toEqual([]);
  });

  it('is skipped if it cannot be written', async () => {
    const home = await shareInstallation();
    await rm(join(home.folder, '.cache'), { recursive: true, force: true });
    await writeFile(join(home.folder, '.cache'), 'no folder');
    await expectWorking(home);
  });
});

// The short form is the next test.
itInSoak('npx runs zkd from the archive', async () => {
  await expectVersion(await createHome(), ['npx', '--yes', `--package=${packed.archive}`, 'zkd']);
});

it.each(codeBlocksOf(readManual('docs/ci.md', 'Install zkd in a job'), 'sh'))(
  'installation %$ of the CI guide survives npm ci, provides a nested zkd, and passes on SIGTERM',
  async (install) => {
    const home = await createHome();
    await cp(packed.archive, join(home.folder, 'workspace/vendor/zkd.tgz'));
    await writeFile(join(home.folder, 'workspace/package.json'), '{}');
    const script = `cd workspace
npm install --package-lock-only
${install}
npm ci
zkd lock run /job -- sh -ec 'trap "echo cancelled; exit" TERM; zkd znode ls /job; touch ready; sleep 60 & wait' &
while [ ! -e ready ] && kill -0 $!; do sleep 0.1; done
kill $!
wait`;
    const { env, requests } = await openStrangersRegistry();
    const { connect } = (await ensembles.share()).cluster;
    const job = await home.run(['bash', '-ec', script], { ...env, ZKD_CONNECT: connect, TMPDIR: home.folder });
    expect(job.stdout, job.stderr).toContain('cancelled');
    expect(requests).not.toContain('GET /zkd.tgz');
  },
);

it('unbuilt sources explain how to build them, and a global npm install builds them', async () => {
  const sources = await copySources(join(folder, 'clone'));
  const program = join(sources, 'bin/run.js');
  const { exitCode, stdout, stderr } = await execa('node', [program, 'cluster', 'ls'], { reject: false });
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toBe(`Error: zkd is not built yet\nTry:   npm ci && npm run build, in ${sources}`);

  const home = await createHome();
  // The packages for the build are already here. test/soak/installed.test.ts lets npm install them.
  await home.provide(
    'npm',
    `[ "$1" = ci ] && [ -z "$npm_config_global" ] && exec ln -s '${root}node_modules' .
exec "$(dirname "$(command -v node)")/npm" "$@"`,
  );
  await writeFile(join(sources, 'docs/commands.md'), 'stale');
  const prepared = await home.run(['node', join(sources, 'bin/lib/prepare.js')], { npm_config_global: 'true' });
  expect(prepared.exitCode, prepared.stderr).toBe(0);
  await expectWorking(home, ['node', program]);
  const check = await execa('npm', ['run', 'check:fresh'], { cwd: sources, reject: false });
  expect(check.stderr, 'the build hides no stale file from the check').toContain('docs/commands.md is stale');
});
