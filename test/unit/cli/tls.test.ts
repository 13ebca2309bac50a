import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadTls } from '../../../src/cli/target/credentials.js';

const CERTIFICATE = new X509Certificate(rootCertificates[0] ?? '').toString();
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-tls-'));
});
afterAll(() => rm(folder, { recursive: true }));

it.each(['utf8', 'utf16le'] as const)('certificates are read without the byte-order mark of %s', async (encoding) => {
  const ca = join(folder, `${encoding}.pem`);
  await writeFile(ca, `\uFEFF${CERTIFICATE.replaceAll('\n', '\r\n')}`, encoding);
  expect(String((await loadTls({ side: '', files: { 'tls-ca': ca } }, {})).ca)).toBe(CERTIFICATE);
});
