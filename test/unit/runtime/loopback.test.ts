import { expect, it } from 'vitest';
import { isLoopback } from '../../../src/runtime/loopback.js';

it('loopback is recognised by name, and in each notation of IPv4 and IPv6', () => {
  const hosts = [
    'localhost',
    '127.0.0.1',
    '127.8.9.10',
    '127.1',
    '::1',
    '[::1]',
    '0:0:0:0:0:0:0:1',
    '::ffff:127.0.0.1',
  ];
  expect(hosts.filter(isLoopback)).toEqual(hosts);
});

it('similar names and addresses are not loopback', () => {
  expect(
    ['127.example.com', 'localhost.example.com', '10.127.0.1', '0.0.0.0', '::', '::11'].filter(isLoopback),
  ).toEqual([]);
});
