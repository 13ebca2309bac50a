import { describe, expect, it } from 'vitest';
import { listSessions } from '../../../../src/servers/sessions/list-sessions.js';
import { readDeclarations } from '../../../../src/servers/sessions/read-declarations.js';
import { readSessions, type ReadSessionsOptions } from '../../../../src/servers/sessions/read-sessions.js';
import { declareSelf, readDeclaration, readPermits } from '../../../../src/servers/sessions/declared-owner.js';
import type { FourLetterProbe } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { FOLLOWER, LEADER, SESSION } from '../../../support/session-responses.js';
import { ZkdError } from '../../../../src/errors.js';
import { identifyServers } from '../../../../src/servers/connection/identify-servers.js';

const OPTIONS = { timeoutMs: 1, signal: new AbortController().signal, now: () => 5 };

type Responses = Partial<Record<'cons' | 'dump' | 'wchc' | 'conf', string>>;

const probesOf = (probe: FourLetterProbe): Parameters<typeof readSessions>[1] => ({
  probe,
  probeAnyServer: probe,
  identifyServers: (servers, query) => identifyServers(servers, query, { withProbeSession: async () => undefined }),
});

/** Reads the sessions of servers that have these responses, and reject all other words. */
function read(servers: readonly Responses[], given: Partial<ReadSessionsOptions> = {}) {
  const found = servers.map((_, index) => ({
    name: `zk-${index + 1}:2181`,
    address: { host: `zk-${index + 1}`, port: 2181 },
    isBalanced: false,
    states: [],
    mayBeUnused: false,
  }));
  const probe: FourLetterProbe = async ({ host }, word) => {
    const answer = servers[Number(host.slice(3)) - 1]?.[word as keyof Responses];
    if (answer === undefined) throw new ZkdError('zookeeper-unavailable', `no ${word}`);
    return answer;
  };
  return readSessions(found, probesOf(probe), { ...OPTIONS, ...given });
}
const follower: Responses = { ...FOLLOWER, conf: 'serverId=1\n' };
const leader: Responses = { ...LEADER, conf: 'serverId=2\n' };

describe('the sessions of an ensemble', () => {
  it('are what all members know together', async () => {
    const view = await read([leader, follower], { withWatches: true });
    expect(view).toMatchObject({
      timeouts: new Map([[SESSION, 30_000]]),
      expiries: new Map([[SESSION, Date.parse('2026-12-17T06:03:39Z')]]),
      watches: new Map([[SESSION, ['/app-1']]]),
      failures: [],
      isComplete: true,
      nowMs: 5,
    });
    expect(listSessions(view, undefined)).toMatchObject([
      {
        id: SESSION,
        address: '172.18.0.5:48842',
        member: 1,
        timeoutMs: 30_000,
        ephemerals: 2,
        watches: 1,
        connected: true,
        lastOperation: 'PING',
      },
    ]);
  });

  it('have an unknown number of watches if their member was not queried', async () => {
    const conf = 'serverId=2\nserver.1=zk-1:2888:3888\nserver.2=zk-2:2888:3888\n';
    const view = await read([{ ...leader, conf }], { withWatches: true });
    expect(view.watches).not.toBeNull();
    expect(listSessions(view, undefined)).toMatchObject([{ id: SESSION, watches: null }]);
  });

  it('are incomplete if a member does not respond, or was not queried', async () => {
    expect(await read([leader, {}])).toMatchObject({
      isComplete: false,
      failures: [{ server: 'zk-2:2181', cause: 'no cons' }],
    });
    expect(await read([leader, { dump: FOLLOWER.dump }])).toMatchObject({ isComplete: false });
    const three = [1, 2, 3].map((id) => `server.${id}=zk-${id}:2888:3888:participant;0.0.0.0:2181\n`).join('');
    const [second, first] = [leader, follower].map((one): Responses => ({
      ...one,
      conf: `${one.conf}membership: \n${three}`,
    })) as [Responses, Responses];
    expect(await read([second, first])).toMatchObject({ isComplete: false, failures: [] });
    // The same member appears under two names.
    expect(await read([second, first, first])).toMatchObject({ isComplete: false, failures: [] });
    expect(await read([second, first, { ...first, conf: `serverId=3\n${three}` }])).toMatchObject({ isComplete: true });
  });

  it('have no members and are never complete behind a balancer, whose responses come from any server', async () => {
    const turns = [leader, follower];
    let turn = 0;
    const probe: FourLetterProbe = async (_, word) => turns[turn++ % 2]?.[word as keyof Responses] ?? '';
    const address = { host: 'lb', port: 2181 };
    const balancer = { name: 'lb:2181', address, isBalanced: true, states: [], mayBeUnused: false };
    const view = await readSessions([balancer], probesOf(probe), OPTIONS);
    expect(view).toMatchObject({ isComplete: false, failures: [], balancers: ['lb:2181'] });
    expect(listSessions(view, undefined)).toMatchObject([{ id: SESSION, member: null, connected: true }]);
  });

  it('may include local sessions of a member that was not queried', async () => {
    const conf = 'serverId=1\nserver.1=a:1:2\nserver.2=b:1:2\n';
    expect((await read([{ ...follower, conf }])).hasAllSessions).toBe(true);
    const dump = `Local Session Sets (0)/(0):\n${FOLLOWER.dump}`;
    expect((await read([{ ...follower, conf, dump }])).hasAllSessions).toBeUndefined();
  });

  it('have unknown watches and ephemeral nodes if these are not fully reported', async () => {
    const view = await read([leader, { cons: FOLLOWER.cons, dump: FOLLOWER.dump }], { withWatches: true });
    expect(view.watches).toBeNull();
    expect((await read([{ cons: FOLLOWER.cons }])).ephemerals).toBeNull();
    expect(listSessions(await read([{ cons: FOLLOWER.cons }]), undefined)).toMatchObject([
      { ephemerals: null, watches: null },
    ]);
  });

  it.each([
    [1, 2],
    [2, 1],
  ])('use their latest connection, even if another server still lists an older one: %i, %i', async (...order) => {
    const cons = (at: number): Responses => ({ cons: ` /10.0.0.${at}:1[1](queued=0,sid=0x1,est=${at},to=1)\n` });
    expect((await read(order.map(cons))).connections.get('0x1')?.address).toBe('10.0.0.2:1');
  });

  it('are sorted by id, and include those without a connection', async () => {
    const dump = 'SessionTracker dump:\nGlobal Sessions(3):\n0x10\t4000ms\n0x9\t4000ms\n0xffffffffffffffff\t4000ms\n';
    const listed = listSessions(await read([{ cons: '', dump, conf: 'serverId=0\n' }]), undefined);
    expect(listed.map(({ id, connected }) => [id, connected])).toEqual([
      ['0x9', false],
      ['0x10', false],
      ['0xffffffffffffffff', false],
    ]);
  });
});

describe("a session's own information", () => {
  it('is read as it was written, and contains no secrets', () => {
    const data = declareSelf(
      { BUILD_URL: 'https://ann:token@ci.example/job/7?key=secret', TOKEN: 'secret' },
      { permits: 3 },
    );
    expect(readDeclaration(data)).toMatchObject({ pid: process.pid, job: 'https://ci.example/job/7' });
    expect(readPermits(data)).toBe(3);
    expect(data.toString()).not.toMatch(/token|secret/);
  });

  it.each(['', '10.0.0.1', '{"zkd":', '{"zkd":null}', '{"zkd":7}', '{"other":{}}', '[]'])(
    'is not found in %j',
    (text) => {
      expect([readDeclaration(Buffer.from(text)), readPermits(Buffer.from(text))]).toEqual([null, null]);
    },
  );

  it('has null for fields of the wrong type', () => {
    const odd = Buffer.from('{"zkd":{"host":7,"pid":"1","container":"","permits":1.5}}');
    expect(readDeclaration(odd)).toEqual({ host: null, pid: null, container: null, job: null });
    expect(readPermits(odd)).toBeNull();
  });

  it("is found in the session's nodes, even if some of them are gone or unreadable", async () => {
    const server = new FakeZooKeeper();
    server.put('/a', { data: declareSelf({}) });
    server.put('/closed', { data: declareSelf({}), acl: [{ scheme: 'digest', id: 'ann:x', permissions: ['read'] }] });
    const nodes = new Map([
      ['0x1', ['/gone', '/a']],
      ['0x2', ['/closed']],
    ]);
    expect([...(await readDeclarations(await openFakeSession(server), nodes)).keys()]).toEqual(['0x1']);
  });
});
