import { lstat, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { replaceFile } from '../../../src/runtime/replace-file.js';

const HOW = { temporaryPathOf: (target: string) => `${target}.part`, toWriteError: (error: unknown) => error as Error };

async function linkedFile(): Promise<{ readonly folder: string; readonly link: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-replace-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'file'), 'old');
  await symlink('file', join(folder, 'link'));
  return { folder, link: join(folder, 'link') };
}

it('a symbolic link is kept, and its target replaced', async () => {
  const { folder, link } = await linkedFile();
  await replaceFile(link, HOW, (write) => write('new'));
  expect((await lstat(link)).isSymbolicLink()).toBe(true);
  expect(await readFile(join(folder, 'file'), 'utf8')).toBe('new');
});

it('a failure keeps the old file, and leaves no temporary one', async () => {
  const { folder, link } = await linkedFile();
  await expect(
    replaceFile(link, HOW, (write) => write('half').then(() => Promise.reject(new Error('broken')))),
  ).rejects.toThrow('broken');
  expect(await readFile(link, 'utf8')).toBe('old');
  expect(await readdir(folder)).toEqual(['file', 'link']);
});
