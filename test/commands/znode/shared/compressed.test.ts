import { deflateSync, gzipSync, unzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { createZnodeWorld } from '../../../support/worlds/znode-world.js';

const TEXT = JSON.stringify({ state: 'recovering'.repeat(9) });

it.each([
  ['gzip', gzipSync(TEXT)],
  ['zlib', deflateSync(TEXT, { level: 1 })],
])('%s data is shown, searched, and stays compressed after an edit', { tags: ['linux'] }, async (_, data) => {
  const world = createZnodeWorld();
  world.znodes.put('/state', { data });
  expect((await world.run('get', ['/state', '--pretty'])).stdout).toContain('  "state": "recovering');
  expect((await world.run('find', ['/', '--data', 'ingrec'])).stdout).toBe('/state\n');
  expect(await world.run('edit', ['/state'], { env: { VISUAL: 'sed -i s/state/other/' } })).toMatchObject({
    exitCode: 0,
  });
  const stored = Buffer.from(String((await world.json('get', ['/state'])).document['base64']), 'base64');
  expect([stored.subarray(0, 2), unzipSync(stored).toString()]).toEqual([
    data.subarray(0, 2),
    TEXT.replace('state', 'other'),
  ]);
});

it('data is not decompressed above the limit, if it is damaged, or if other bytes follow it', async () => {
  const world = createZnodeWorld();
  world.znodes.put('/huge', { data: gzipSync(Buffer.alloc(33 * 1024 ** 2)) });
  expect((await world.run('get', ['/huge', '--pretty'])).stderr).toContain('larger than 32 MB');
  expect(await world.run('find', ['/', '--data', 'x'])).toMatchObject({ exitCode: 9 });
  for (const data of [gzipSync(TEXT).subarray(0, 20), Buffer.concat([deflateSync(TEXT), Buffer.of(1)])]) {
    world.znodes.put('/odd', { data });
    expect(await world.run('edit', ['/odd'], { env: { VISUAL: 'true' } })).toMatchObject({ exitCode: 2 });
  }
});
