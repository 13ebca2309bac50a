import { describe, expect, it } from 'vitest';
import { probeAddresses, type DistinctServer } from '../../../../src/servers/connection/find-servers.js';
import { ZkdError } from '../../../../src/errors.js';
import { parseConnectString } from '../../../../src/zookeeper/index.js';

type Server = () => string;

/** Counts each request, as ZooKeeper does. */
function server(mode: string, start = 0): Server {
  let received = start;
  return () => `Zookeeper version: 3.9.3\nReceived: ${(received += 1)}\nMode: ${mode}\n`;
}

const unavailable = (reason: 'port-closed' | 'closed' | 'silent' | 'not-serving'): never => {
  throw new ZkdError('zookeeper-unavailable', reason, { details: { reason } });
};
const withoutQuorum: Server = () => unavailable('not-serving');

function roundRobin(...servers: Server[]): Server {
  let turn = 0;
  return () => servers[(turn += 1) % servers.length]?.() ?? '';
}

const NAMES: Readonly<Record<string, string[]>> = {
  localhost: ['::1', '127.0.0.1'],
  headless: ['10.0.0.2', '10.0.0.1'],
  single: ['10.0.0.1'],
};

const find = (connect: string, servers: Readonly<Record<string, Server>>): Promise<DistinctServer[]> =>
  probeAddresses(parseConnectString(connect).servers, {
    resolveHost: async (host) => NAMES[host] ?? [],
    probe: async ({ host }) => (servers[host] ?? servers[NAMES[host]?.[0] ?? ''])?.() ?? unavailable('port-closed'),
  }).then(({ verify }) => verify());

describe('the servers of a connection string', () => {
  it('keep their names and their order if each address is one server', async () => {
    const servers = { '10.0.0.1': server('follower'), '10.0.0.2': server('follower') };
    expect(await find('10.0.0.2,single,unknown', servers)).toMatchObject([
      { name: '10.0.0.2:2181', isBalanced: false, states: ['follower'] },
      { name: 'single:2181', address: { host: 'single' }, isBalanced: false },
      { name: 'unknown:2181', states: [], mayBeUnused: false },
    ]);
  });

  it('are several if one name has several, even with equal counters, and keep the name for TLS', async () => {
    expect(
      await find('headless', { '10.0.0.1': server('standalone'), '10.0.0.2': server('standalone') }),
    ).toMatchObject([
      { name: '10.0.0.1:2181', address: { host: '10.0.0.1', name: 'headless' } },
      { name: '10.0.0.2:2181', address: { host: '10.0.0.2', name: 'headless' } },
    ]);
  });

  it.each([
    ['localhost', 'localhost:2181'],
    ['headless', 'headless:2181'],
    ['single,10.0.0.1', 'single:2181'],
    ['10.0.0.2,localhost', '10.0.0.2:2181'],
  ])('count a server with several addresses once: %s', async (connect, name) => {
    const one = server('leader');
    const servers = { '::1': one, '127.0.0.1': one, '10.0.0.1': one, '10.0.0.2': one };
    expect(await find(connect, servers)).toMatchObject([{ name, isBalanced: false }]);
  });

  it.each([
    ['127.0.0.1', { '127.0.0.1': server('leader') }],
    ['::1', { '::1': server('leader') }],
    ['127.0.0.1', { '::1': withoutQuorum, '127.0.0.1': withoutQuorum }],
    ['localhost', {}],
  ])('do not include a second address family as a dead member (%s)', async (host, servers) => {
    expect(await find('localhost', servers)).toMatchObject([{ name: 'localhost:2181', address: { host } }]);
  });

  it('include an address that does not respond while another one of the same name does', async () => {
    expect(await find('headless', { '10.0.0.2': server('leader') })).toMatchObject([
      { name: '10.0.0.1:2181', mayBeUnused: true },
      { name: '10.0.0.2:2181', mayBeUnused: false },
    ]);
  });
});

describe('an address', () => {
  it.each([
    [['follower', 'leader'], roundRobin(server('leader'), server('follower'))],
    [['standalone'], roundRobin(server('standalone'), server('standalone'))],
    [['follower'], roundRobin(server('follower', 900), server('follower'))],
    [['follower', 'leader'], roundRobin(server('leader'), () => unavailable('closed'), server('follower'))],
    [['follower', 'leader'], roundRobin(server('leader'), server('follower'), () => unavailable('silent'))],
    [['follower', 'leader'], roundRobin(server('leader'), () => unavailable('silent'), server('follower'))],
    [['not-serving', 'read-only'], roundRobin(server('read-only'), withoutQuorum)],
  ])('is a balancer if its responses alternate between servers: %j', async (states, balancer) => {
    expect(await find('localhost', { '::1': balancer, '127.0.0.1': balancer })).toMatchObject([
      { name: 'localhost:2181', isBalanced: true, states },
    ]);
  });

  it('is not mistaken for a balancer during an election', async () => {
    const follower = server('follower', 500);
    const leader = server('leader');
    const answers = [follower, follower, withoutQuorum, withoutQuorum];
    expect(await find('single', { single: () => (answers.shift() ?? leader)() })).toMatchObject([
      { isBalanced: false },
    ]);
  });
});
