/** Installs zkd by each method with every release of Node. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  commitSources,
  expectCommandsWork,
  expectWorking,
  Home,
  NODE_RELEASES,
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

it.each(NODE_RELEASES)(
  'works on Node %s from the archive, with npx, and from a git repository, both locally and globally',
  async (release) => {
    const home = await Home.create(release);
    try {
      expect(await home.install(archive)).toMatchObject({ exitCode: 0, stderr: '' });
      await expectCommandsWork(home, (await ensembles.share()).cluster);
      await expectWorking(home, ['npx', '--yes', `--package=${archive}`, 'zkd']);
      expect((await home.run(['npm', 'install', '--prefix', 'project', url])).exitCode).toBe(0);
      await expectWorking(home, ['project/node_modules/.bin/zkd']);
      for (const flags of [[], ['--install-links']]) {
        // The npm of Node 20 and 22 cannot replace an installed package with one from a repository.
        expect((await home.run(['npm', 'uninstall', '--global', 'zkd'])).exitCode).toBe(0);
        const { exitCode, stderr } = await home.install(url, ...flags);
        expect(exitCode, stderr).toBe(0);
        await expectWorking(home);
      }
    } finally {
      await home.remove();
    }
  },
);
