import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatServer, parseConnectString } from '../../../src/zookeeper/index.js';
import { failureOf } from '../../support/failure-of.js';

describe('parseConnectString', () => {
  it('reads hosts, ports, IPv6 and a chroot', () => {
    expect(parseConnectString('a:1, b.example ,[::1]:3,[fe80::1%eth0]/x/y')).toEqual({
      servers: [
        { host: 'a', port: 1 },
        { host: 'b.example', port: 2181 },
        { host: '::1', port: 3 },
        { host: 'fe80::1%eth0', port: 2181 },
      ],
      chroot: '/x/y',
    });
    expect(parseConnectString('a/').chroot).toBeNull();
    expect(parseConnectString('a').chroot).toBeNull();
  });

  it('reads a chroot after every host, and a comma at the end', () => {
    const servers = [
      { host: 'a', port: 1 },
      { host: '::1', port: 2 },
    ];
    for (const text of ['a:1/x/y,[::1]:2/x/y', 'a:1/x/y, [::1]:2/x/y,', 'a:1,[::1]:2/x/y'])
      expect(parseConnectString(text), text).toEqual({ servers, chroot: '/x/y' });
    // A path may have a comma in it.
    expect(parseConnectString('a:1/x,y').chroot).toBe('/x,y');
    expect(parseConnectString('a/x,b/x')).toEqual(parseConnectString('a,b/x'));
  });

  it('reads what it writes', async () => {
    const host = fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6());
    await fc.assert(
      fc.property(
        fc.array(fc.record({ host, port: fc.integer({ min: 1, max: 65_535 }) }), { minLength: 1 }),
        (servers) => {
          expect(parseConnectString(servers.map(formatServer).join()).servers).toEqual(servers);
        },
      ),
    );
  });

  it('rejects an invalid string and names the invalid part', async () => {
    for (const [text, says] of [
      ['', 'it is empty'],
      [' ', 'it is empty'],
      ['a,,b', 'a host is missing'],
      ['a:1/x,b:2', 'use one chroot for all hosts'],
      ['a:1/x,b:2/y', 'use one chroot for all hosts'],
      ['a:', 'the port must be a number from 1 to 65535'],
      ['a:0', 'the port must be a number'],
      ['a:65536', 'the port must be a number'],
      ['a:2181x', 'the port must be a number'],
      ['::1', 'an IPv6 address needs brackets'],
      ['[::1:2181', 'use host:port'],
      ['user@a:1', 'use host:port'],
      ['zk://a:1', '"zk:"'],
      ['a:1/x/', 'it ends with "/"'],
      ['a:1//x', 'use host:port, not a URL'],
    ] as const) {
      const failure = await failureOf(() => parseConnectString(text));
      expect(failure.code).toBe('usage');
      expect(failure.message, text).toContain(text === 'zk://a:1' ? 'use host:port, not a URL' : says);
    }
  });
});
