import { describe, expect, it } from 'vitest';
import { asPort, isAddress } from '../../../../src/services/registry/records/address.js';

describe('isAddress', () => {
  it.each([
    '10.0.0.1',
    '::1',
    'fe80::1%eth0',
    'web',
    'web-1.example.org',
    'my_app_1',
    'web.1.x7k2',
    'xn--bcher-kva.example',
  ])('accepts %s', (text) => expect(isAddress(text)).toBe(true));

  it.each([
    ...[
      '',
      ' ',
      'a b',
      '10.0.0.1/admin',
      '10.0.0.1:80',
      'user@host',
      '-oProxyCommand=x',
      '[::1]',
      'a\nb',
      '$(id)',
      'a;b',
      'a"b',
      'a#b',
    ],
    ...['127.1', '2130706433', '0x7f.1', '0300.0.0.1', '999.1.1.1', 'a'.repeat(254)],
  ])('rejects %j', (text) => expect(isAddress(text)).toBe(false));
});

describe('asPort', () => {
  it.each([[80], ['80'], [65_535]])('accepts %j', (value) => expect(asPort(value)).toBe(Number(value)));
  it.each([[0], [65_536], [1.5], ['80 '], ['0x50'], [''], [null], [['80']]])('rejects %j', (value) =>
    expect(asPort(value)).toBeUndefined(),
  );
});
