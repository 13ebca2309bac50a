import { randomBytes } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { gunzip, gzip } from '../../../src/runtime/streams/compress.js';
import type { Bytes } from '../../../src/runtime/streams/tar.js';

async function* inParts(bytes: Buffer, size: number): AsyncGenerator<Uint8Array, void, undefined> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function collect(bytes: Bytes): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of bytes) chunks.push(chunk);
  return Buffer.concat(chunks);
}

it('compresses many blocks into one gzip file, which can be read in chunks of any size', async () => {
  const zeros = Buffer.alloc(1024 ** 2);
  const data = Buffer.concat([randomBytes(700), zeros, zeros, zeros, Buffer.from('x'.repeat(3 * 1024 ** 2)), zeros]);
  const compressed = await collect(gzip(inParts(data, 1024 ** 2)));
  expect(compressed.length).toBeLessThan(data.length / 100);
  expect(gunzipSync(compressed).equals(data)).toBe(true);
  for (const parts of [
    gzip(inParts(data, 1024 ** 2)),
    inParts(compressed, 1001),
    inParts(compressed, compressed.length),
  ])
    expect((await collect(gunzip(parts))).equals(data)).toBe(true);
});
