import { mkdirSync } from 'node:fs';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { createFolders, createIgnoredFolder, isFolder } from '../../../src/runtime/folders.js';

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'zkd-folders-'));
  return () => rm(root, { recursive: true });
});

describe('createFolders', () => {
  it('creates private folders, and returns the topmost new one', async () => {
    const path = join(root, 'a/b/c');
    expect([await createFolders(path), await createFolders(path)]).toEqual([join(root, 'a'), undefined]);
    expect((await stat(path)).mode & 0o777).toBe(0o700);
  });

  it('succeeds if another command creates the parent at the same time', async () => {
    const path = join(root, 'parent/child');
    const creating = createFolders(path);
    // While this thread is blocked, the first attempt fails on another one.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    mkdirSync(join(root, 'parent'));
    expect([await creating, await isFolder(path)]).toEqual([path, true]);
  });

  it('fails if a file is in the way', async () => {
    await writeFile(join(root, 'file'), '');
    await expect(createFolders(join(root, 'file'))).rejects.toMatchObject({ code: 'EEXIST' });
    await expect(createFolders(join(root, 'file/a'))).rejects.toMatchObject({ code: 'ENOTDIR' });
  });

  it('fails if an existing parent rejects new folders', { tags: ['linux'] }, async () => {
    await expect(createFolders('/proc/zkd/a')).rejects.toMatchObject({ code: 'ENOENT' });
  });
});

describe('createIgnoredFolder', () => {
  it('adds nothing to an existing folder whose path leads through a new one', async () => {
    await createIgnoredFolder(`${root}/new/..`);
    expect(await readdir(root)).toEqual(['new']);
  });

  it('does not take an empty path for the current folder', async () => {
    await expect(createIgnoredFolder('')).rejects.toMatchObject({ code: 'ENOENT' });
  });
});
