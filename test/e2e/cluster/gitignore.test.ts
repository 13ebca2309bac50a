/** `git add --all` stages no data or keys from the folders that zkd creates. Runbooks: runbook.test.ts. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { samplePath } from '../../released/samples.js';
import { stageAll } from '../../support/git.js';
import { IMAGE, SMALL_LOGS, succeed, up, useEnsembles } from '../../support/scenario.js';

const name = useEnsembles().name();
beforeAll(async () => {
  await up(name, '--secure', '--image', IMAGE, '--size', '1', '--client-port', 'auto', ...SMALL_LOGS);
});

let project: string;
let parent: string;
let folder: string;
beforeEach(async () => {
  project = await mkdtemp(resolve('project-'));
  parent = join(project, 'ops');
  folder = join(parent, 'shop');
});

describe.each([
  ['backups', () => ['backup', '--dir', folder, '--keep', '1']],
  ['logs', () => ['logs', '--export', folder]],
  ["a user's key", () => ['user', 'add', 'shop', '--out', parent]],
])('the folder for %s', (_, args) => {
  const run = (): Promise<unknown> => succeed(['cluster', ...args(), '--cluster', name]);

  it('is ignored by git if it is new, also after a second run, but its parent is not', async () => {
    await run();
    await run();
    await writeFile(join(parent, 'notes.txt'), '');
    expect(await stageAll(project)).toEqual(['ops/notes.txt']);
  });

  it('gets no .gitignore if it exists', async () => {
    await succeed(['cluster', 'user', 'rm', 'shop', '--missing-ok', '--yes', '--cluster', name]);
    await mkdir(folder, { recursive: true });
    await run();
    expect(existsSync(join(folder, '.gitignore'))).toBe(false);
  });
});

it('the data folder of a server gets no .gitignore', async () => {
  await succeed(['cluster', 'unpack', samplePath('backup-1.tar.gz'), '--data-dir', folder]);
  expect(await readdir(folder)).toEqual(['version-2']);
});
