import { randomBytes, webcrypto } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { gunzip, gzip } from '../../../src/runtime/streams/compress.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

it('the fake clock pauses while data is compressed and decompressed', async () => {
  const timer = setInterval(() => undefined, 1000);
  const startedAt = performance.now();
  const data = randomBytes(5_000_000);
  expect((await buffer(gunzip(gzip(Readable.from([data]))))).equals(data)).toBe(true);
  clearInterval(timer);
  expect(performance.now() - startedAt).toBeLessThan(10_000);
});

it('the fake clock pauses while a key is generated', async () => {
  const timer = setInterval(() => undefined, 1000);
  const startedAt = performance.now();
  const kind = { name: 'RSA-PSS', modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256' };
  await webcrypto.subtle.generateKey(kind, true, ['sign']);
  clearInterval(timer);
  expect(performance.now() - startedAt).toBeLessThan(10_000);
});
