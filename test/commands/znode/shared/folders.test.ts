import { link, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseAcl } from '../../../../src/zookeeper/index.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

let world: ZnodeWorld;
let home: string;
let folder: string;
beforeEach(async () => {
  world = createZnodeWorld();
  home = await mkdtemp(join(tmpdir(), 'zkd-folders-'));
  folder = join(home, 'conf');
});
afterEach(() => rm(home, { recursive: true }));

async function writeFiles(files: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
}

async function readFiles(): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const name of await readdir(folder, { recursive: true })) {
    if ((await stat(join(folder, name))).isFile()) files[name] = await readFile(join(folder, name), 'utf8');
  }
  return files;
}

function readZnodes(): Record<string, string | undefined> {
  const paths = world.znodes.tree.paths.filter((path) => path.startsWith('/c'));
  return Object.fromEntries(paths.map((path) => [path, world.znodes.text(path)]));
}

describe('a folder in place of a file', () => {
  it('is rejected by diff, which suggests a dry run of the import', async () => {
    await writeFiles({ a: 'a' });
    const { exitCode, stderr } = await world.run('diff', [`file:${folder}`, '/c']);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`import ${folder} /c --mode mirror --dry-run`)]);
  });
});

describe('the import of a folder', () => {
  it('has the layout of Solr, and follows links within the folder', async () => {
    await writeFiles({ 'a.xml': 'a', empty: '', 'lang/zknode.data': 'own', 'lang/en': 'en', '.git/HEAD': 'x' });
    await symlink('a.xml', join(folder, 'link'));
    expect((await world.json('import', [folder, '/c'])).document).toMatchObject({ created: 6, skipped: ['.git'] });
    expect(readZnodes()).toEqual({
      '/c': '',
      '/c/a.xml': 'a',
      '/c/empty': '',
      '/c/lang': 'own',
      '/c/lang/en': 'en',
      '/c/link': 'a',
    });
  });

  it('keeps ACLs, the data of folders and the znodes of skipped files, even as a mirror', async () => {
    const acl = parseAcl('world:anyone:rw');
    world.znodes.put('/c', { data: '{"trusted":true}' });
    world.znodes.put('/c/a', { data: 'old', acl });
    world.znodes.put('/c/.hidden', { data: 'kept' });
    world.znodes.put('/c/extra');
    await writeFiles({ a: 'new', '.hidden': 'other' });
    expect((await world.json('import', [folder, '/c'])).document).toMatchObject({ kept: 1, changed: 0 });
    await world.run('import', [folder, '/c', '--mode', 'mirror', '--prune']);
    expect(readZnodes()).toEqual({ '/c': '{"trusted":true}', '/c/a': 'new', '/c/.hidden': 'kept' });
    const session = await openFakeSession(world.znodes);
    expect((await session.getAcl('/c/a')).acl).toEqual(acl);
  });

  it.each<[string, (file: string) => Promise<unknown>]>([
    ['a link out of the folder', (file) => symlink(home, file)],
    ['a loop', (file) => symlink('.', file)],
    ['a broken link', (file) => symlink('missing', file)],
    ['a named pipe', (file) => execa('mkfifo', [file])],
    ['an invalid name', (file) => writeFile(`${file}\n`, '')],
    ['an oversized file', (file) => writeFile(file, Buffer.alloc(2_000_000))],
  ])('writes nothing if the folder has %s', async (_, create) => {
    await writeFiles({ a: 'a', b: 'b' });
    await create(join(folder, 'z'));
    const { exitCode, document } = await world.json('import', [folder, '/c']);
    expect([exitCode, document]).toMatchObject([2, { error: { details: { failedCount: 1 } } }]);
    expect(readZnodes()).toEqual({});
  });

  it('is suggested by cp if the missing znode is a local folder', async () => {
    await writeFiles({ a: 'a' });
    expect((await world.run('cp', [folder, '/c'])).stderr).toContain(`zkd znode import ${folder} /c`);
  });
});

describe('the export to a folder', () => {
  const exportTree = (...flags: string[]) => world.json('export', ['/c', '--dir', folder, ...flags]);
  beforeEach(() => {
    world.znodes.put('/c/a', { data: 'a' });
    world.znodes.put('/c/lang', { data: 'own' });
    world.znodes.put('/c/lang/empty');
  });

  it('has the layout of Solr, is private, and omits ephemeral znodes', async () => {
    const session = await openFakeSession(world.znodes);
    await session.create('/c/lock', Buffer.alloc(0), { mode: 'ephemeral' });
    await exportTree('--dry-run');
    expect(await readdir(home)).toEqual([]);
    await exportTree();
    expect(await readFiles()).toEqual({ a: 'a', 'lang/zknode.data': 'own', 'lang/empty': '' });
    for (const name of ['', 'a', 'lang']) expect((await stat(join(folder, name))).mode & 0o077).toBe(0);
  });

  it('overwrites only with consent, and only the files that it has shown', async () => {
    await writeFiles({ a: 'mine', other: 'mine' });
    expect(await exportTree()).toMatchObject({ exitCode: 2 });
    expect(await readFiles()).toEqual({ a: 'mine', other: 'mine' });
    const answer = async (): Promise<boolean> => {
      await writeFiles({ 'lang/empty': 'later' });
      return true;
    };
    expect(await world.run('export', ['/c', '--dir', folder], { tty: true, answer })).toMatchObject({ exitCode: 9 });
    expect(await readFiles()).toMatchObject({ a: 'a', other: 'mine', 'lang/empty': 'later' });
  });

  it('does not write through symbolic links', async () => {
    const outside = join(home, 'outside');
    await mkdir(outside);
    await mkdir(folder);
    await symlink(join(outside, 'a'), join(folder, 'a'));
    await symlink(outside, join(folder, 'lang'));
    expect(await exportTree('--yes')).toMatchObject({ exitCode: 9 });
    expect(await readdir(outside)).toEqual([]);
  });

  it('lists the names that a folder cannot hold, and writes the rest', async () => {
    const paths = ['/c/lang/zknode.data', `/c/${'x'.repeat(256)}`];
    for (const path of paths) world.znodes.put(path, { data: 'child' });
    const { exitCode, document } = await exportTree();
    const failed = paths.map((path) => ({ path }));
    expect([exitCode, document]).toMatchObject([9, { error: { details: { failed } } }]);
    expect(await readFiles()).toEqual({ a: 'a', 'lang/zknode.data': 'own', 'lang/empty': '' });
  });

  it.each([
    ['B', 'b'],
    ['e\u0301', '\u00e9'],
  ])('reports a collision if %s and %s are the same file', async (first, second) => {
    world.znodes.put(`/c/${first}`, { data: 'first' });
    world.znodes.put(`/c/${second}`, { data: 'second' });
    await writeFiles({ [first]: 'first' });
    // A hard link imitates a file system that does not distinguish the names. On a real one, the link exists already.
    await link(join(folder, first), join(folder, second)).catch(() => undefined);
    const { document } = await exportTree('--yes');
    expect(document).toMatchObject({ error: { code: 'partial', details: { failed: [{ path: `/c/${second}` }] } } });
    expect(await readFile(join(folder, first), 'utf8')).toBe('first');
  });
});

describe('a folder that would not import as the same tree', () => {
  const exportFolder = () => world.run('export', ['/c', '--dir', folder, '--yes', '--quiet']);
  beforeEach(() => world.znodes.put('/c/lang/en', { data: 'new' }));

  it('has a znode whose name starts with a dot', async () => {
    world.znodes.put('/c/.system', { data: 'x' });
    const { exitCode, stderr } = await exportFolder();
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('An import skips "/c/.system"')]);
  });

  it('has the file of a deleted znode, whereas a hidden file does no harm', async () => {
    await writeFiles({ 'lang/de': 'old', '.git/config': '' });
    const { exitCode, stderr } = await exportFolder();
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('"lang/de" belongs to no znode')]);
    await rm(join(folder, 'lang/de'));
    expect(await exportFolder()).toMatchObject({ exitCode: 0 });
  });

  it('keeps the files of an earlier export if a znode cannot be read', async () => {
    await writeFiles({ 'lang/en': 'old' });
    world.znodes.put('/c/secret', { acl: parseAcl('world:anyone:c') });
    const { exitCode, stderr } = await exportFolder();
    expect([exitCode, stderr]).toEqual([9, expect.stringMatching(/Error: .*\/c\/secret/)]);
    expect(await readFiles()).toEqual({ 'lang/en': 'old' });
  });
});
