/** Tests TLS files in the formats that openssl creates. */
// @module-tag openssl
import { X509Certificate } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { readTlsFiles } from '../../../src/servers/connection/tls-files.js';
import { failureOf } from '../../support/failure-of.js';

describe.each(['rsa:2048', 'ec -pkeyopt ec_paramgen_curve:P-256'])('with a key of %s', (kind) => {
  let folder: string;
  const read = (names: string, passphrases = ['other', 'changeit', 'grüße']) => {
    const [ca = '', cert, key] = names.split(' ').map((name) => join(folder, name));
    return readTlsFiles({ ca, cert, key, passphrases, prefix: 'tls' });
  };
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-tls-'));
    const store = 'pkcs12 -export -in me.pem -passout pass:changeit';
    const lines = [
      ...['me', 'other'].map(
        (name) => `req -x509 -newkey ${kind} -nodes -keyout ${name}.key -out ${name}.pem -subj /CN=${name}`,
      ),
      'pkcs8 -topk8 -in me.key -passout pass:changeit -out encrypted.key',
      'x509 -in me.pem -outform der -out me.cer',
      'pkey -in me.key -outform der -out key.der',
      `${store} -inkey me.key -out me.p12`,
      `${store} -inkey me.key -passout pass:grüße -out umlaut.p12`,
      `${store} -inkey me.key -legacy -out java8.p12`,
      `${store} -nokeys -out trust.p12`,
    ];
    for (const line of lines) await execa('openssl', line.split(' '), { cwd: folder });
    await writeFile(join(folder, 'me.jks'), Buffer.from('feedfeed00000002', 'hex'));
    await writeFile(join(folder, 'cut.pem'), (await readFile(join(folder, 'me.pem'))).subarray(0, 200));
    return () => rm(folder, { recursive: true });
  });

  it.each([
    'me.pem me.pem encrypted.key',
    'me.cer me.cer key.der',
    'trust.p12 me.p12',
    'me.pem umlaut.p12',
    'java8.p12 java8.p12 java8.p12',
  ])('%s is the same as plain PEM', async (names) => {
    const given = await read(names);
    const plain = await read('me.pem me.pem me.key');
    expect(given).toEqual(plain);
    expect(new X509Certificate(given.cert ?? '').subject).toBe('CN=me');
  });

  it.each([
    ['me.pem me.pem other.key', 'other.key', 'a key that does not match the certificate'],
    ['me.pem me.key me.pem', 'me.key', 'are swapped'],
    ['me.pem me.pem', 'me.pem', 'has no private key'],
    ['me.key', 'me.key', 'has no certificate'],
    ['cut.pem', 'cut.pem', 'damaged'],
    ['me.jks', 'me.jks', 'damaged JKS'],
    ['me.pem me.pem encrypted.key', 'encrypted.key', 'the passphrase does not open it'],
    ['trust.p12', 'trust.p12', 'the passphrase does not open it'],
  ])('%s is rejected with an error that names %s', async (names, file, words) => {
    const { code, message, details } = await failureOf(read(names, ['hidden']));
    expect([code, details['file']]).toEqual(['usage', join(folder, file)]);
    expect(message).toContain(words);
    expect(message).not.toContain('hidden');
  });
});
