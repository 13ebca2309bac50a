/** Installs zkd by each method, and rehearses publishing it. */
import { mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import {
  commitSources,
  copySources,
  expectCommandsWork,
  expectWorking,
  Home,
  openStrangersRegistry,
  pack,
} from '../support/machines/installation.js';
import { useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();

let folder: string;
let archive: string;
let url: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-installed-'));
  ({ archive } = await pack(join(folder, 'packed')));
  url = await commitSources(join(folder, 'git'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

it('works from the archive, with npx, and from a git repository, both locally and globally', async () => {
  const home = await Home.create();
  onTestFinished(() => home.remove());
  expect(await home.install(archive)).toMatchObject({ exitCode: 0, stderr: '' });
  await expectCommandsWork(home, (await ensembles.share()).cluster);
  await expectWorking(home, ['npx', '--yes', `--package=${archive}`, 'zkd']);
  expect((await home.run(['npm', 'install', '--prefix', 'project', url])).exitCode).toBe(0);
  await expectWorking(home, ['project/node_modules/.bin/zkd']);
  for (const flags of [[], ['--install-links']]) {
    const { exitCode, stderr } = await home.install(url, ...flags);
    expect(exitCode, stderr).toBe(0);
    await expectWorking(home);
  }
});

it('passes "npm publish --dry-run" without a warning about package.json, and restores that file', async () => {
  const sources = await copySources(join(folder, 'published'));
  await symlink(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(sources, 'node_modules'));
  const readManifest = () => readFile(join(sources, 'package.json'), 'utf8');
  const manifest = await readManifest();
  const home = await Home.create();
  onTestFinished(() => home.remove());
  const { env } = await openStrangersRegistry();

  const { exitCode, stderr } = await home.run(['npm', 'publish', '--dry-run', sources], env);
  expect(exitCode, stderr).toBe(0);
  expect(stderr.match(/^npm warn .*/gm)).toEqual([expect.stringContaining('requires you to be logged in')]);
  expect(await readManifest()).toBe(manifest);
});
