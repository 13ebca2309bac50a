import { describe, expect, it } from 'vitest';
import { invalidValue } from '../../../src/errors.js';
import { maskCredentials, maskDocument } from '../../../src/runtime/text/credentials.js';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';

const HASH = `${'h'.repeat(27)}=`;

describe('the mask for credentials', () => {
  it.each([
    ['digest:al:pw', 'digest:al:...'],
    ['sasl:al:my long, odd:pw', 'sasl:al:...'],
    ['auth:al:pw:cdrwa', 'auth:al:...'],
    ['digst:al:pw:r', 'digst:al:...'],
    ['https://token@host', 'https://...@host'],
    ['al:pw:cdrwa', 'al:...'],
    ['tcp://al:p@w@host:2376', 'tcp://al:...@host:2376'],
    ['-Xmx1g -Dssl.keyStore.password=pw -Da=b', '-Xmx1g -Dssl.keyStore.password=... -Da=b'],
    ['-----BEGIN PRIVATE KEY-----\nabc\n', '-----BEGIN PRIVATE KEY-----...'],
  ])('hides the secret in %j, however a message quotes it', (value, masked) => {
    const input = ['--flag', value, '--json'];
    expect(maskCredentials(`Value ${value} is wrong`, input)).toBe(`Value ${masked} is wrong`);
    expect(maskCredentials(JSON.stringify(value), input)).toBe(JSON.stringify(masked));
    expect(maskCredentials(asShellWord(value), input)).toContain(masked);
  });

  it.each([
    '--connect zk1:2181,auth:2181,zk3:2181/app',
    '--connect [::1]:2181',
    '-H ssh://al@one:22,ssh://al@two:22',
    'containers run auth auth:1.2',
    '--image registry:5000/auth:3.9@sha256:abc',
    '--image zookeeper:3.9@sha256:abc',
    '--volume a:b:ro',
    '--volume ./auth:/conf/auth:ro',
    '--volume data:/data:rw',
    '--auth-file ./secrets/auth',
    '--show-secrets=yes',
    'znode get /locks/token=7/a:b@c',
    'acl set /a world:anyone:r --connect host:2181',
    'acl set /a wrld:anyone:r',
    `acl set /a digest:al:${HASH}:r,sasl:al@REALM:rw,auth::cdrwa,ip:fe80::1:r,ip:10.0.0.0/8:r`,
  ])('keeps "%s"', (line) => {
    expect(maskCredentials(line, line.split(' '))).toBe(line);
  });

  it('keeps the examples in a message, and text that only starts like the password', () => {
    const text = 'Use digest:user:password or host:port';
    expect(maskCredentials(text, ['digest:user:p', 'digest:al:port'])).toBe(text);
  });

  it('hides the password in an invalid value, which may come from a file', () => {
    expect(invalidValue('Host', 'al:pw@host', 'a name').message).toContain('"al:...@host"');
  });

  it('changes only the strings of a document', () => {
    const document = { count: 1, none: null, list: [{ path: '/digest:al:pw' }] };
    expect(maskDocument(document, ['digest:al:pw'])).toEqual({ ...document, list: [{ path: '/digest:al:...' }] });
  });
});
