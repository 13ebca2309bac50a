import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findSystemBundle, readSystemCas } from '../../../../src/servers/connection/system-cas.js';

const [FIRST = '', SECOND = '', THIRD = ''] = rootCertificates.map((certificate) => `${certificate}\n`);
const BUNDLE = FIRST + SECOND;
const DAMAGED = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

function createFolder(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-ssl-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

describe('the CAs of the system', () => {
  it.each([
    ['Debian', 'certs/ca-certificates.crt', { 'certs/a.pem': FIRST, 'certs/java/cacerts': THIRD }],
    [
      'Red Hat',
      'certs/ca-bundle.crt',
      { 'certs/ca-bundle.trust.crt': THIRD.replaceAll('CERTIFICATE', 'TRUSTED CERTIFICATE') },
    ],
    ['macOS', 'cert.pem', {}],
    ['a system with a damaged file', 'certs/bundle.pem', { 'cert.pem': DAMAGED }],
  ])('are found on %s, in %s', (_system, bundle, others) => {
    const folder = createFolder({ [bundle]: BUNDLE, ...others });
    expect(readSystemCas(folder)?.toString()).toBe(BUNDLE);
    expect(findSystemBundle(folder)).toBe(join(folder, bundle));
  });

  it('are left to Node.js if there are none', () => {
    const folder = createFolder({ 'certs/README': 'Nothing is here.' });
    expect([readSystemCas(folder), findSystemBundle(folder)]).toEqual([undefined, undefined]);
  });
});
