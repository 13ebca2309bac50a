import { describe, expect, it } from 'vitest';
import { parseServerLine } from '../../../src/zookeeper/server-line.js';

describe('a line of the server list', () => {
  it('has a host, ports, a role and a client address', () => {
    expect(parseServerLine('zk2:2888:3888:observer;0.0.0.0:2181')).toEqual({
      host: 'zk2',
      quorumPort: 2888,
      electionPort: 3888,
      role: 'observer',
      clientHost: '0.0.0.0',
      clientPort: 2181,
      peerPart: 'zk2:2888:3888:observer',
    });
  });

  it.each([
    ['zk2:2888:3888', { host: 'zk2', role: 'participant', clientPort: undefined }],
    ['zk2:2888:3888:participant;2181', { clientHost: undefined, clientPort: 2181 }],
    ['[fd00::2]:2888:3888:participant;[::]:2181', { host: 'fd00::2', clientHost: '::', clientPort: 2181 }],
    ['a:2888:3888|b:2889:3889:observer', { host: 'a', role: 'observer', peerPart: 'a:2888:3888|b:2889:3889:observer' }],
    ['observer:2888:3888:participant;observer:2181', { host: 'observer', role: 'participant' }],
    ['zk2:2888:3888;2181;[::1]:2281', { clientPort: 2181, tlsHost: '::1', tlsPort: 2281 }],
    ['zk2:2888:3888:observer;;2281', { role: 'observer', clientPort: undefined, tlsPort: 2281 }],
    ['participant', { host: undefined, role: 'participant' }],
  ])('is read from %s', (line, expected) => {
    expect(parseServerLine(line)).toMatchObject(expected);
  });

  it('has no TLS port if it ends with the priority of a ClickHouse Keeper', () => {
    expect(parseServerLine('keeper2:9234;participant;1').tlsPort).toBeUndefined();
  });
});
