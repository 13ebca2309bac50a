import { describe, expect, it } from 'vitest';
import {
  compareMemberLists,
  hasDifferentLines,
  suggestCorrection,
  type ListingServer,
  type NetworkView,
} from '../../../src/servers/member-lists/index.js';
import { parseServerList } from '../../../src/zookeeper/index.js';

const CURRENT = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const OTHER = '10.0.9.3';
const DNS = new Map([
  ['new', ['10.0.0.3']],
  ['old', [OTHER]],
  ['gone', []],
  ['self', ['127.0.1.1']],
  ['zk3.prod', []],
]);

/** Returns three servers with these hosts in their lists. */
function serversWith(lists: readonly string[][], networks: readonly Partial<NetworkView>[] = []): ListingServer[] {
  return lists.map((hosts, index) => {
    const id = index + 1;
    const lines = hosts.map((host, at) => `server.${at + 1}=${/:\d+$/.test(host) ? host : `${host}:2888:3888`}`);
    const network = {
      addresses: ['127.0.0.1', `10.0.0.${id}`, `fd00::${id}`],
      resolved: DNS,
      peers: [],
      ...networks[index],
    };
    return {
      name: `zk${id}`,
      id,
      hosts: [`zk${id}`],
      members: parseServerList(lines.join('\n')),
      settings: new Map(),
      network,
    };
  });
}

const withThird = (...hosts: string[]): string[][] => hosts.map((host) => CURRENT.with(2, host));
const correct = (servers: readonly ListingServer[]): string[] =>
  compareMemberLists(servers).map(({ correction }) => (correction ? suggestCorrection(correction) : 'unknown'));
const changeOn = (names: string): string[] => [
  `In zoo.cfg on ${names}, change the address of server.3 to 10.0.0.3:2888:3888`,
];

describe('the member lists', () => {
  it.each([OTHER, 'old', 'gone', '10.0.0.2', '10.0.0.3:2888:3999'])(
    'are wrong if the others expect a member at %s',
    (host) => {
      expect(correct(serversWith(withThird(host, host, '10.0.0.3')))).toEqual(changeOn('zk1, zk2'));
    },
  );

  it('are wrong only on the server that was forgotten, which may be the member itself', () => {
    expect(correct(serversWith(withThird('10.0.0.3', OTHER, '0.0.0.0')))).toEqual(changeOn('zk2'));
    expect(correct(serversWith(withThird('10.0.0.3', '10.0.0.3', OTHER)))).toEqual(changeOn('zk3'));
  });

  it.each(['new', 'ZK3', '[fd00:0::3]'])('agree if %s is the same machine', (host) => {
    expect(correct(serversWith(withThird(host, '10.0.0.3', '10.0.0.3')))).toEqual([]);
  });

  it.each(['0.0.0.0', '[::]'])('need no lookup if a member has %s in its own line', (host) => {
    expect(hasDifferentLines(serversWith(withThird(OTHER, OTHER, host)))).toBe(false);
  });

  it.each(['unanswered', 'self', 'zk3.prod', `${OTHER}:12888:13888`])(
    'are not called wrong for %s, which may work',
    (host) => {
      expect(correct(serversWith(withThird(host, host, '10.0.0.3')))).toEqual(['unknown']);
    },
  );

  it('are not called wrong if every member is behind NAT', () => {
    const lists = CURRENT.map((own, index) => ['10.0.9.1', '10.0.9.2', OTHER].with(index, own));
    expect(correct(serversWith(lists))).toEqual(['unknown', 'unknown', 'unknown']);
  });

  it('agree if a translated address is in use, but not if the connection is left from a dead host', () => {
    const lists = withThird(OTHER, OTHER, '10.0.0.3');
    expect(correct(serversWith(lists, [{ peers: [OTHER] }, {}, { peers: ['10.0.0.1'] }]))).toEqual([]);
    expect(correct(serversWith(lists, [{ peers: [OTHER] }]))).toEqual(changeOn('zk1, zk2'));
  });

  it.each([
    ['new', []],
    ['old', ['unknown']],
    ['new:2888:3999', ['unknown']],
  ])('are compared by where %s leads if the member was not read', (host, expected) => {
    expect(correct(serversWith(withThird(host, '10.0.0.3')))).toEqual(expected);
  });

  it('are not called wrong if two servers have the id of the member', () => {
    const servers = serversWith(withThird(OTHER, OTHER, '10.0.0.3'));
    expect(correct([...servers, ...servers.slice(2)])).toEqual(['unknown']);
  });
});
