import { beforeEach, describe, expect, it } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import type { RunOptions } from '../../support/run-command.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';

useFakeHostPorts();

let world: LockWorld;
let client: ZooKeeperSession;
let node: string;
beforeEach(async () => {
  world = await createLockWorld();
  client = await world.client('worker-1', { 'zkd.service': 'web' });
  for (const path of ['/app', '/locks/job']) world.znodes.put(path);
  const container = world.engine.container('worker-1').id;
  node = await enqueue(
    client,
    '/locks/job',
    'lock-',
    JSON.stringify({ zkd: { host: 'ci', pid: 7, container, job: 'https://ci/1' } }),
  );
  await client.watchNode('/app');
});

const address = expect.stringMatching(/^(\d+\.){3}\d+:\d+$/) as string;
const entry = () => ({
  id: client.id,
  address,
  member: 2,
  timeoutMs: 10_000,
  ephemerals: 1,
  watches: null,
  childWatches: null,
  connected: true,
  lastOperation: 'PING',
  containerGone: false,
  owner: {
    address,
    member: 2,
    pod: null,
    certainty: 'exact',
    cause: null,
    container: {
      id: world.engine.container('worker-1').id,
      name: 'worker-1',
      image: 'worker:1',
      service: 'web',
      state: 'running',
    },
    declared: { host: 'ci', pid: 7, container: world.engine.container('worker-1').id, job: 'https://ci/1' },
  },
});

describe('session ls', () => {
  it('sends no four-letter word during its session if a server accepts only one more connection', async () => {
    const { probe, probeWith } = world.members;
    const queryServer = probeWith(async (server, word, options) => {
      const answer = await probe(server, word, options);
      return word === 'conf' ? `${answer}\nmaxClientCnxns=2\n` : answer;
    });
    const { exitCode, document } = await world.json('session:ls', ['--watches'], { queryServer });
    // The servers would have listed the command's own session.
    expect([exitCode, document['sessions']]).toMatchObject([0, [{ id: client.id, watches: 1 }]]);
  });

  it('returns the documented fields, and includes its own session', async () => {
    const { exitCode, stderr, document } = await world.json('session:ls', []);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(document).toEqual({
      sessions: [
        entry(),
        expect.objectContaining({
          member: 1,
          ephemerals: 0,
          owner: expect.objectContaining({ certainty: 'gateway' }) as object,
        }),
      ],
    });
    expect((await world.json('session:ls', ['--watches'])).document['sessions']).toMatchObject([
      { watches: 1 },
      { watches: 0 },
    ]);
  });

  it('lists the sessions in every output format', async () => {
    const lines = async (...argv: string[]) =>
      (await world.run('session:ls', argv)).stdout
        .split('\n')
        .map((line) => line.replaceAll(/(\d+\.){3}\d+:\d+/g, 'IP').split(/ {2,}/));
    const [titles, first] = await lines();
    expect([titles, first]).toEqual([
      ['SESSION', 'ADDRESS', 'MEMBER', 'TIMEOUT', 'EPHEMERALS', 'OWNER', 'NOTE'],
      [client.id, 'IP', '2', '10s', '1', 'worker-1 [web]'],
    ]);
    expect((await lines('--watches', '-o', 'wide'))[0]).toEqual([
      'SESSION',
      'ADDRESS',
      'MEMBER',
      'TIMEOUT',
      'EPHEMERALS',
      'WATCHES',
      'CHILD WATCHES',
      'LAST',
      'OWNER',
      'NOTE',
    ]);
    expect((await lines('-o', 'name'))[0]).toEqual([client.id]);
    expect((await lines('-o', 'yaml'))[0]).toEqual(['sessions:']);
  });

  it('marks its own session, and no other', async () => {
    const [, other, own] = (await world.run('session:ls', [])).stdout.split('\n');
    expect(other).toContain(client.id);
    expect([other, own].map((line) => line?.endsWith(' this command'))).toEqual([false, true]);
  });

  it('marks a session whose container is gone', async () => {
    await world.engine.stopContainer('worker-1', { timeoutMs: 0 });
    world.znodes.disconnect(client);
    const { stdout } = await world.run('session:ls', []);
    expect(stdout).toMatch(/ disconnected .* ci pid 7, disconnected, expires within .* container gone\n/);
    expect((await world.json('session:ls', [])).document['sessions']).toMatchObject([
      { id: client.id, address: null, member: null, timeoutMs: 10_000, connected: false, containerGone: true },
      {},
    ]);
  });

  it('exits with 9 if a member does not respond, and names that member', async () => {
    world.members.setMisbehaviour('zkd-zk-2', { probeFailure: 'silent' });
    const { exitCode, stderr, stdout } = await world.run('session:ls', []);
    expect([exitCode, stderr]).toEqual([
      9,
      'Warning: 127.0.0.1:2182 did not list its connections: zkd-zk-2 is told to be silent\n',
    ]);
    expect(stdout).not.toContain('disconnected');
    expect((await world.json('session:ls', ['--quiet'])).stderr).toBe('');
  });

  it('does not report a session as disconnected if its member is not in the connection string', async () => {
    const env = { ZKD_CONNECT: world.connect.split(',')[0] ?? '' };
    const { exitCode, stderr, document } = await world.json('session:ls', [], { env });
    expect([exitCode, stderr]).toEqual([9, expect.stringMatching(/^Warning: .* does not list all members.*\n$/)]);
    expect(document['sessions']).toMatchObject([
      { id: client.id, address: null, connected: null },
      { connected: true },
    ]);
    expect((await world.run('session:ls', [], { env })).stdout).not.toContain('disconnected');
    expect((await world.run('session:inspect', [client.id], { env })).stdout).toContain('Address     not known\n');
  });

  it('omits the watches if a member does not allow wchc', async () => {
    world.members.setMisbehaviour('zkd-zk-1', { forbids: ['wchc'] });
    const { exitCode, stderr, document } = await world.json('session:ls', [], { env: { ZKD_WATCHES: 'true' } });
    expect([exitCode, document['sessions']]).toMatchObject([0, [{ watches: null }, { watches: null }]]);
    expect(stderr).toMatch(/^Warning: The watches are unknown: .* wchc\n$/);
  });
});

describe('child watches', () => {
  /** The second member has one data watch. It reports these totals, one after the other. */
  function withTotals(...totals: number[]): RunOptions {
    const queryServer = world.members.probeWith(async (server, word, options) => {
      if (word !== 'mntr' || server.port !== 2182) return world.members.probe(server, word, options);
      return `zk_watch_count\t${totals.shift()}\n`;
    });
    return { queryServer };
  }

  it('are counted for a session that is alone on its member', async () => {
    const { document, stderr } = await world.json('session:ls', ['--watches'], withTotals(501, 501));
    expect(document['sessions']).toMatchObject([{ watches: 1, childWatches: 500 }, { childWatches: 0 }]);
    expect(stderr).toBe('');
    const { stdout } = await world.run('session:inspect', [client.id, '--watches'], withTotals(501, 501));
    expect(stdout).toContain('child watches: 500');
  });

  it('are unknown if they may belong to several sessions, and a warning has their number', async () => {
    await world.client('worker-2');
    const { stdout, stderr } = await world.run('session:ls', ['--watches'], withTotals(501, 501));
    expect(stdout.match(/ unknown /g)).toHaveLength(2);
    expect(stderr).toContain('127.0.0.1:2182 has 500 child watches');
  });

  it('are unknown if the total changes while the data watches are listed', async () => {
    const { document, stderr } = await world.json('session:ls', ['--watches'], withTotals(1, 8));
    expect(document['sessions']).toMatchObject([{ childWatches: null }, {}]);
    expect(stderr).toContain('are changing');
  });
});

describe('session inspect', () => {
  it('returns everything that is known about a session', async () => {
    const { document } = await world.json('session:inspect', [client.id, '--watches']);
    expect(document).toEqual({
      session: { ...entry(), watches: 1, childWatches: 0, ephemeralPaths: [node], watchedPaths: ['/app'] },
    });
    expect((await world.json('session:inspect', [client.id])).document).toMatchObject({
      session: { watchedPaths: null },
    });
  });

  it('prints the details as text', async () => {
    const { stdout } = await world.run('session:inspect', [client.id.slice(2).toUpperCase(), '--watches']);
    expect(stdout.replace(/(\d+\.){3}\d+:\d+/, 'IP')).toBe(`Session     ${client.id}
Address     IP
Member      2
Timeout     10 s
Last        PING
Owner       worker-1 [web]
Container   ${world.engine.container('worker-1').id.slice(0, 12)} worker:1
Job         https://ci/1
Note        -
Ephemerals  ${node}
Watches     /app
`);
  });

  it('exits with 3 for a session that does not exist, and with 2 for an invalid id', async () => {
    const { exitCode, document } = await world.json('session:inspect', ['0x00BEEF']);
    expect([exitCode, document]).toMatchObject([
      3,
      {
        error: {
          message: 'Session 0xbeef does not exist',
          suggestions: ['zkd session ls'],
          details: { session: '0xbeef' },
        },
      },
    ]);
    expect(await world.run('session:inspect', ['web'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('"web" is not a session id') as string,
    });
  });
});
