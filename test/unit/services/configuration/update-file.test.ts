import { execFileSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readdir, readFile, readlink, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { resolveOwner } from '../../../../src/services/configuration/files/file-owner.js';
import { updateFile, type OutputFile } from '../../../../src/services/configuration/files/update-file.js';

let folder: string;
let path: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-place-'));
  path = join(folder, 'app.conf');
});
afterEach(() => rm(folder, { recursive: true }));

const update = (text: string, rest: Omit<OutputFile, 'path'> = {}) => updateFile(Buffer.from(text), { path, ...rest });
const text = () => readFile(path, 'utf8');
const modeOf = async (file: string) => (await stat(file)).mode & 0o7777;

describe('a file', () => {
  it('is readable only by its owner at first, and keeps its permissions when it is replaced', async () => {
    expect(await update('one')).toBe(true);
    expect(await modeOf(path)).toBe(0o600);
    await chmod(path, 0o604);
    expect(await update('two')).toBe(true);
    expect([await text(), await modeOf(path), await readdir(folder)]).toEqual(['two', 0o604, ['app.conf']]);
  });

  it('is replaced only if it differs', async () => {
    await update('one', { mode: 0o640 });
    const { ino } = await stat(path);
    expect(await update('one', { mode: 0o640 })).toBe(false);
    expect(await update('one')).toBe(false);
    expect((await stat(path)).ino).toBe(ino);
    expect(await update('one', { mode: 0o600 })).toBe(true);
    expect(await modeOf(path)).toBe(0o600);
  });

  it('gets the requested owner, and keeps it', async () => {
    // Only root can change the owner of a file.
    const [uid, gid] =
      process.getuid?.() === 0 ? [12345, 54321] : [Number(process.getuid?.()), Number(process.getgid?.())];
    const owner = await resolveOwner(`${uid}:${gid}`);
    expect(await update('one', { owner })).toBe(true);
    expect(await update('one', { owner })).toBe(false);
    expect(await update('two')).toBe(true);
    expect(await stat(path)).toMatchObject({ uid, gid });
  });

  it('is replaced at the target of a symbolic link', async () => {
    await mkdir(join(folder, 'real'));
    await symlink('real/it', path);
    await writeFile(join(folder, 'real/it'), 'one');
    expect(await update('two')).toBe(true);
    expect([await readlink(path), await readFile(join(folder, 'real/it'), 'utf8')]).toEqual(['real/it', 'two']);
  });

  it('is complete when it is checked, and is not replaced if the check fails', async () => {
    await update('one');
    const seen: string[] = [];
    const check = async (staged: string) => {
      seen.push(await readFile(staged, 'utf8'), await text());
      throw new Error('no');
    };
    await expect(update('two', { check })).rejects.toThrow('no');
    expect([seen, await text(), await readdir(folder)]).toEqual([['two', 'one'], 'one', ['app.conf']]);
  });

  it.each([
    ['a folder', 'usage', () => mkdir(path)],
    ['in no folder', 'failure', () => rm(folder, { recursive: true }).then(() => writeFile(folder, ''))],
  ])('is rejected if it is %s', async (_, code, prepare) => {
    await prepare();
    await expect(update('one')).rejects.toMatchObject({ code, message: expect.stringContaining(path) as string });
  });
});

describe('the reload hook', () => {
  it('runs once for each new file', async () => {
    let count = 0;
    const reload = async () => void (count += 1);
    for (const content of ['one', 'one', 'two', 'two']) await update(content, { reload });
    expect([count, await readdir(folder)]).toEqual([2, ['app.conf']]);
  });

  it('runs again after a failure, even if the file is up to date', async () => {
    const reloaded: string[] = [];
    const reload = async () => void reloaded.push(await text());
    await expect(update('one', { reload: () => Promise.reject(new Error('no')) })).rejects.toThrow('no');
    expect(await text()).toBe('one');
    expect(await update('one', { reload })).toBe(false);
    expect(await update('one', { reload })).toBe(false);
    expect([reloaded, await readdir(folder)]).toEqual([['one'], ['app.conf']]);
  });
});

describe('an owner', () => {
  // The group 0 is called wheel on macOS.
  const group = execFileSync('id', ['-gn', 'root'], { encoding: 'utf8' }).trim();

  it.each([
    ['0', { uid: 0, gid: null }],
    ['1:2', { uid: 1, gid: 2 }],
    ['root', { uid: 0, gid: 0 }],
    [`root:${group}`, { uid: 0, gid: 0 }],
    [`7:${group}`, { uid: 7, gid: 0 }],
  ])('is resolved from %s', async (name, owner) => {
    expect(await resolveOwner(name)).toEqual(owner);
  });

  it.each(['', ':', 'a:b:c', 'no-such-user', 'root:no-such-group'])('is rejected as %j', async (name) => {
    await expect(resolveOwner(name)).rejects.toMatchObject({ code: 'usage' });
  });
});
