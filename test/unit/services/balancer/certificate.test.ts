// @module-tag openssl
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { expiryWarning, parseCertificate } from '../../../../src/services/balancer/model/certificate.js';
import { makeCertificates } from '../../../support/certificates.js';

const folder = mkdtempSync(join(tmpdir(), 'zkd-certificate-'));
afterAll(() => rmSync(folder, { recursive: true }));
function make(name: string): { readonly certificate: string; readonly key: string } {
  makeCertificates(join(folder, name), [`${name}.example`, '10.0.0.1']);
  const read = (file: string): string => readFileSync(join(folder, name, file), 'utf8');
  return { certificate: read('cert.pem'), key: read('key.pem') };
}
const shop = make('shop');
const authority = make('authority');
const parse = (text: string, key?: string) =>
  parseCertificate({ path: 'cert.pem', text }, key === undefined ? undefined : { path: 'key.pem', text: key });

describe('a certificate', () => {
  it('is read with its key from one file or two, with the CA certificates in any order', () => {
    const { summary, pem } = parse(shop.certificate, shop.key);
    expect(summary).toMatchObject({ names: ['shop.example', '10.0.0.1'] });
    expect(Date.parse(summary.expiresAt)).toBeGreaterThan(Date.now());
    expect(pem.startsWith(shop.certificate)).toBe(true);
    expect(parse(`Bag Attributes\n${shop.key}${shop.certificate}`)).toEqual({ summary, pem });
    const chain = parse(authority.certificate + shop.certificate, shop.key);
    expect(chain.pem.startsWith(shop.certificate + authority.certificate)).toBe(true);
    expect(chain.summary.file).not.toBe(summary.file);
  });

  it.each([
    ['a file that is not PEM', ['\u0000\u0001', shop.key], 'No certificate was found in cert.pem'],
    ['a key alone', [shop.key], 'No certificate was found in cert.pem'],
    ['a missing key', [shop.certificate], 'No private key was found in cert.pem'],
    ['the key of another certificate', [shop.certificate, authority.key], 'The private key in key.pem does not match'],
    [
      'a damaged file',
      [shop.certificate.replace(/.{9}\n-----END/, '\n-----END'), shop.key],
      'A certificate in cert.pem is',
    ],
    [
      'a chain with a truncated certificate',
      [`${authority.certificate.slice(0, 200)}\n${shop.certificate}`, shop.key],
      'A certificate in cert.pem is',
    ],
    ['a damaged key', [shop.certificate, shop.key.replace(/\n.{9}/, '\n')], 'The private key in key.pem is damaged'],
  ])('is rejected for %s, without revealing the key', (_, [text = '', key], message) => {
    const secrets = [shop.key, authority.key].map((pem) => pem.split('\n')[1] ?? '');
    let error: unknown;
    try {
      parse(text, key);
    } catch (caught) {
      error = caught;
    }
    expect(error).toMatchObject({ code: 'usage', message: expect.stringContaining(message) as string });
    for (const secret of secrets)
      expect(JSON.stringify(error, Object.getOwnPropertyNames(error))).not.toContain(secret);
  });

  it('is rejected if its key is encrypted', () => {
    const args = ['pkcs8', '-topk8', '-in', join(folder, 'shop', 'key.pem'), '-passout', 'pass:word'];
    const key = execFileSync('openssl', args, { encoding: 'utf8' });
    expect(() => parse(shop.certificate, key)).toThrow('The private key in key.pem is encrypted');
  });

  it('causes a warning when it has expired or expires soon', () => {
    const now = Date.parse('2030-01-10T00:00:00Z');
    const warn = (expiresAt: string) => expiryWarning({ expiresAt }, now);
    expect(warn('2030-01-09T00:00:00Z')).toBe('the certificate expired on 2030-01-09');
    expect(warn('2030-01-20T00:00:00Z')).toBe('the certificate expires on 2030-01-20');
    expect(warn('2030-03-01T00:00:00Z')).toBeNull();
  });
});
