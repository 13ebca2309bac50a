/** Tests key stores that Java's keytool creates. */
// @module-tag curator
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { beforeAll, expect, it } from 'vitest';
import { parseJks, unprotectKey } from '../../../../src/servers/connection/jks.js';
import { readTlsFiles } from '../../../../src/servers/connection/tls-files.js';
import { failureOf } from '../../../support/failure-of.js';

let folder: string;
const keytool = (line: string) =>
  execa('keytool', ['-J-XX:TieredStopAtLevel=1', ...line.split(' ')], { cwd: folder, env: { LC_ALL: 'C.UTF-8' } });
const read = (ca: string, cert: string | undefined, passphrases: string[]) =>
  readTlsFiles({ ca: join(folder, ca), cert: cert && join(folder, cert), key: undefined, passphrases, prefix: 'tls' });

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-jks-'));
  const create = '-genkeypair -storepass changeit -alias me';
  await Promise.all([
    keytool(`${create} -keystore rsa.jks -storetype JKS -keyalg RSA -dname CN=rsa -keypass changeit`),
    keytool(`${create} -keystore ec.jks -storetype JKS -keyalg EC -dname CN=ec -keypass own-secret`),
    keytool(`${create} -keystore me.jceks -storetype JCEKS -keyalg EC -dname CN=old -keypass changeit`),
  ]);
  await keytool('-exportcert -rfc -keystore rsa.jks -storepass changeit -alias me -file rsa.pem');
  await keytool('-importcert -noprompt -keystore trust.jks -storetype JKS -storepass other-secret -file rsa.pem');
  return () => rm(folder, { recursive: true });
});

it('reads a trust store without its passphrase', async () => {
  expect(await read('trust.jks', undefined, [])).toEqual(await read('rsa.pem', undefined, []));
});

it.each(['rsa', 'ec'])('reads the %s key with the passphrase of that key', async (name) => {
  const { cert = '', key = '' } = await read('trust.jks', `${name}.jks`, ['changeit', 'own-secret']);
  const certificate = new X509Certificate(cert);
  expect([certificate.subject, certificate.checkPrivateKey(createPrivateKey(key))]).toEqual([`CN=${name}`, true]);
});

it.each([
  ['rsa.jks', [], 'is a JKS store, which needs a passphrase'],
  ['ec.jks', ['changeit'], 'is a JKS store, and the passphrase does not open it'],
  ['trust.jks', ['changeit'], 'has no private key'],
  ['me.jceks', ['changeit'], 'convert it to PKCS12'],
])('rejects %s with the passphrases %j, and does not print them', async (file, passphrases, problem) => {
  const { code, message } = await failureOf(read('trust.jks', file, passphrases));
  expect([code, message]).toEqual(['usage', expect.stringContaining(problem)]);
  expect(message).not.toContain('changeit');
});

it('reports a store that was saved as text as damaged', async () => {
  const bytes = await readFile(join(folder, 'rsa.jks'));
  await writeFile(
    join(folder, 'text.jks'),
    Buffer.concat([bytes.subarray(0, 4), Buffer.from(bytes.toString('utf8', 4))]),
  );
  expect((await failureOf(read('text.jks', undefined, []))).message).toContain('is a damaged JKS store');
});

it('rejects every truncated store, and never returns a changed key', async () => {
  const bytes = await readFile(join(folder, 'rsa.jks'));
  const keysOf = (store: Buffer) =>
    (parseJks(store)?.protectedKeys ?? []).flatMap((key) => unprotectKey(key, 'changeit') ?? []);
  const [original] = keysOf(bytes);
  expect(original).toBeDefined();
  const property = fc.property(fc.nat(bytes.length - 1), fc.nat(255), (offset, value) => {
    expect(parseJks(bytes.subarray(0, offset))).toBeUndefined();
    const changed = Buffer.from(bytes).fill(value, offset, offset + 1);
    for (const key of keysOf(changed)) expect(key).toEqual(original);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});
