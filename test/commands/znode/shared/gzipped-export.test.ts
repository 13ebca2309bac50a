/** Commands read an export that is compressed with gzip. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

let world: ZnodeWorld;
let exported: Buffer;
beforeEach(async () => {
  world = createZnodeWorld();
  // The export has to be longer than one block of decompressed data.
  for (let index = 0; index < 20; index += 1) world.znodes.put(`/app/${index}`, { data: 'x'.repeat(50_000) });
  exported = (await world.run('export', ['/app'])).bytes;
});

const importPiped = (bytes: Buffer) => world.run('import', ['-', '/copy'], { input: Readable.from([bytes]) });

function withWrongChecksum(compressed: Buffer): Buffer {
  const position = compressed.length - 8;
  compressed.writeUInt8(compressed.readUInt8(position) ^ 1, position);
  return compressed;
}

describe('a gzipped export', () => {
  it('is imported from stdin', async () => {
    expect(await importPiped(gzipSync(exported))).toMatchObject({ exitCode: 0 });
    expect(await world.run('diff', ['/app', '/copy'])).toMatchObject({ exitCode: 0 });
  });

  it('is imported and compared from a file with any name', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-gzip-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, 'app.jsonl');
    await writeFile(file, gzipSync(exported));
    expect(await world.run('import', [file, '/copy'])).toMatchObject({ exitCode: 0 });
    expect(await world.run('diff', [`file:${file}`, '/copy'])).toMatchObject({ exitCode: 0, stdout: '' });
  });

  it.each([
    ['was truncated', () => gzipSync(exported).subarray(0, -20), 'The compressed export is truncated'],
    ['has a wrong checksum', () => withWrongChecksum(gzipSync(exported)), 'The compressed export is damaged'],
    ['was made from a truncated file', () => gzipSync(exported.subarray(0, exported.lastIndexOf('{'))), 'truncated'],
  ])('that %s writes nothing', async (_, create, message) => {
    const { zxid } = world.znodes.tree;
    const { exitCode, stderr } = await importPiped(create());
    expect({ exitCode, zxid: world.znodes.tree.zxid }).toEqual({ exitCode: 2, zxid });
    expect(stderr).toContain(message);
  });
});
