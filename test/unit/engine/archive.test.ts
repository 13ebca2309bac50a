import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { pack } from 'tar-stream';
import { describe, expect, it } from 'vitest';
import { groupByExistingDirectory, packArchive, unpackArchive } from '../../../src/engine/docker/archive.js';
import type { FileEntry } from '../../../src/engine/engine.js';

const unpack = (bytes: Buffer) => unpackArchive(Readable.from([bytes]));

const owner = { mode: 0o640, uid: 1000, gid: 1000 };
const file = (path: string, content = ''): FileEntry => ({ path, content, ...owner });
const directory = (path: string): FileEntry => ({ path, ...owner });

describe('an archive', () => {
  it('returns the packed files unchanged, whatever their names and bytes', async () => {
    // Long names and names beyond ASCII need extended headers.
    const part = fc
      .string({ unit: 'grapheme', minLength: 1, maxLength: 80 })
      .filter((text) => !/[/\0]/.test(text) && !/^\.+$/.test(text));
    const name = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join('/'));
    const files = fc.dictionary(name, fc.uint8Array({ maxLength: 2000 }), { maxKeys: 8, noNullPrototype: true });
    await fc.assert(
      fc.property(files, async (contents) => {
        const entries = Object.entries(contents).map(([path, content]) => ({
          path: `/conf/${path}`,
          content,
          ...owner,
        }));
        const unpacked = await unpack(await packArchive(entries, '/conf'));
        expect(Object.fromEntries(unpacked)).toEqual(
          Object.fromEntries(
            Object.entries(contents).map(([path, content]) => [path, { content: Buffer.from(content), ...owner }]),
          ),
        );
      }),
    );
  });

  it('returns only regular files, and a hard link with the content of its target', async () => {
    const archive = pack();
    archive.entry({ name: 'conf', type: 'directory' });
    archive.entry({ name: 'conf/a' }, 'content');
    archive.entry({ name: 'conf/hard', type: 'link', linkname: 'conf/a' });
    archive.entry({ name: 'conf/soft', type: 'symlink', linkname: '/etc/shadow' });
    archive.entry({ name: 'conf/pipe', type: 'fifo' });
    archive.entry({ name: 'conf/stray', type: 'link', linkname: '/etc/shadow' });
    archive.finalize();
    const chunks: Buffer[] = [];
    for await (const chunk of archive as AsyncIterable<Buffer>) chunks.push(chunk);
    const files = await unpack(Buffer.concat(chunks));
    expect([...files].map(([name, { content }]) => `${name}=${content.toString()}`)).toEqual([
      'conf/a=content',
      'conf/hard=content',
    ]);
  });

  it('is rejected if it is truncated', async () => {
    const archive = await packArchive([file('/a', 'x'.repeat(2000))]);
    await expect(unpack(archive.subarray(0, 1000))).rejects.toThrow();
  });

  it('can be empty', async () => {
    expect((await unpack(await packArchive([]))).size).toBe(0);
  });
});

describe('files to write', () => {
  const grouped = (...files: FileEntry[]): Record<string, string[]> =>
    Object.fromEntries(
      [...groupByExistingDirectory(files)].map(([root, entries]) => [root, entries.map(({ path }) => path)]),
    );

  it('are grouped by the directory that must exist', () => {
    expect(grouped(file('/conf/zoo.cfg'), file('/data/myid'), file('/conf/log.xml'))).toEqual({
      '/conf': ['/conf/zoo.cfg', '/conf/log.xml'],
      '/data': ['/data/myid'],
    });
  });

  it('are grouped by the deepest directory that is not written with them', () => {
    expect(grouped(directory('/conf/a'), directory('/conf/a/b'), file('/conf/a/b/c'))).toEqual({
      '/conf': ['/conf/a', '/conf/a/b', '/conf/a/b/c'],
    });
    expect(grouped(directory('/conf'), file('/conf/x'))).toEqual({ '/': ['/conf', '/conf/x'] });
    expect(grouped(file('/x'))).toEqual({ '/': ['/x'] });
  });

  it('are grouped by the deepest mount, and a mounted file by its parent', () => {
    const entries = [directory('/conf'), file('/conf/x'), directory('/conf/d'), file('/conf/d/y'), file('/etc/f')];
    const groups = groupByExistingDirectory(entries, ['/conf', '/conf/d', '/etc/f']);
    expect([...groups].map(([root, found]) => [root, found.map(({ path }) => path)])).toEqual([
      ['/conf', ['/conf', '/conf/x']],
      ['/conf/d', ['/conf/d', '/conf/d/y']],
      ['/etc', ['/etc/f']],
    ]);
  });

  it('have their paths normalized first', () => {
    expect(grouped(directory('/conf/'), file('/conf//a/../x'))).toEqual({ '/': ['/conf', '/conf/x'] });
  });
});
