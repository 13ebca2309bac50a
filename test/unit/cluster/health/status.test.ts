import { describe, expect, it, vi } from 'vitest';
import { readStatus, type StatusResult } from '../../../../src/cluster/health/status/status.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { isListing } from '../../../fakes/intercepted-engine.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

async function upWorld(explicitSettings = {}): Promise<World> {
  const world = createWorld();
  await world.up({ explicitSettings });
  return world;
}
const statusOf = ({ engine, zooKeeper }: World): Promise<StatusResult> => readStatus(engine, 'zk', zooKeeper.probe);

describe('the status of an ensemble', () => {
  it('is healthy if all members are in sync with the leader, even a new one', async () => {
    const world = await upWorld({ observers: 1 });
    for (const commits of [0, 5]) {
      world.zooKeeper.commit('zk', commits);
      const { healthy, causes, cluster } = await statusOf(world);
      expect({ healthy, causes }).toEqual({ healthy: true, causes: [] });
      expect(cluster).toMatchObject({ leader: 3, epoch: 1 });
      expect(cluster.members.map(({ epoch, lag }) => [epoch, lag])).toEqual([1, 2, 3, 4].map(() => [1, 0]));
    }
    expect((await statusOf(world)).cluster.members[0]?.zxid).toBe('0x100000006');
  });

  it('queries every member on its client port, and runs only the file listing in its container', async () => {
    const world = await upWorld();
    world.zooKeeper.queries.length = 0;
    world.engine.calls.length = 0;
    await statusOf(world);
    expect([...new Set(world.zooKeeper.queries)].sort()).toEqual(
      ['conf', 'mntr', 'srvr'].flatMap((word) => [1, 2, 3].map((id) => `${word} 127.0.0.1:${2180 + id}`)),
    );
    expect(world.engine.calls.filter(({ method, args }) => method === 'exec' && !isListing(method, args))).toEqual([]);
  });

  it('reports the lag of a member that is behind', async () => {
    const world = await upWorld();
    world.zooKeeper.commit('zk', 20);
    world.zooKeeper.setMisbehaviour('zkd-zk-1', { lag: 12 });
    expect((await statusOf(world)).cluster.members.map(({ lag }) => lag)).toEqual([12, 0, 0]);
  });

  it('is healthy if the first transaction of an epoch is committed between two responses', async () => {
    const { engine, zooKeeper } = await upWorld();
    let isFirst = true;
    const serverProbe = zooKeeper.probeWith(async (address, word, options) => {
      const isFollower = address.port === 2181 && word === 'srvr';
      const answer = isFollower && isFirst ? await zooKeeper.probe(address, word, options) : undefined;
      if (isFollower && isFirst) {
        isFirst = false;
        zooKeeper.commit('zk', 1);
      }
      // The leader and the other members respond after the commit.
      else if (isFirst) await vi.waitUntil(() => !isFirst);
      return answer ?? zooKeeper.probe(address, word, options);
    });
    const { healthy, causes } = await readStatus(engine, 'zk', serverProbe);
    expect({ healthy, causes }).toEqual({ healthy: true, causes: [] });
  });

  it('finds the new leader and its epoch after the old one died', async () => {
    const world = await upWorld();
    world.zooKeeper.commit('zk', 3);
    await world.engine.killContainer('zkd-zk-3', 'KILL');
    const { cluster, causes, healthy } = await statusOf(world);
    expect(healthy).toBe(false);
    expect(cluster).toMatchObject({ leader: 2, epoch: 2 });
    expect(causes).toEqual([{ member: 3, cause: 'not running: exited with code 137 (killed)' }]);
  });

  it('rejects with not-found if the ensemble does not exist', async () => {
    expect((await failureOf(statusOf(createWorld()))).code).toBe('not-found');
  });

  it('reports every missing container after down', async () => {
    const world = await upWorld();
    await world.down();
    const { causes, cluster } = await statusOf(world);
    expect(causes).toEqual([1, 2, 3].map((member) => ({ member, cause: 'its container is gone' })));
    expect(cluster.members.map(({ state, containerId }) => [state, containerId])).toEqual(
      [1, 2, 3].map(() => ['gone', null]),
    );
  });

  it.each<[string, (world: World) => unknown, string | RegExp]>([
    [
      'not running',
      ({ engine }) => engine.stopContainer('zkd-zk-1', { timeoutMs: 1 }),
      'not running: exited with code 143',
    ],
    ['out of memory', ({ engine }) => engine.exit('zkd-zk-1', 137, { oom: true }), /^out of memory/],
    ['paused', ({ engine }) => engine.pauseContainer('zkd-zk-1'), 'its container is paused'],
    ['gone', ({ engine }) => engine.removeContainer('zkd-zk-1', { force: true }), 'its container is gone'],
    [
      'port closed',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'port-closed' }),
      'its client port is closed',
    ],
    [
      'port closed behind a proxy',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'closed' }),
      'its client port is closed',
    ],
    [
      'silent',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'silent' }),
      'it does not respond on its client port (timeout)',
    ],
    [
      'not whitelisted',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'not-whitelisted' }),
      /4lw\.commands\.whitelist/,
    ],
    [
      'electing',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'not-serving' }),
      'it is still looking for a leader, although member 3 is the leader',
    ],
    [
      'another member’s id',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { serverId: 7 }),
      'wrong myid: it identifies itself as member 7',
    ],
    ['another member’s data', silentWithMyid, 'wrong myid: its data belongs to member 2'],
    [
      'a missing peer',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { without: 3 }),
      'its configuration does not list member 3',
    ],
    [
      'itself missing',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { without: 1 }),
      /not in the peer list/,
    ],
    ['itself missing, according to its log', logMissingId, /^it is not in the peer list/],
    [
      'standalone',
      ({ zooKeeper }) => zooKeeper.setMisbehaviour('zkd-zk-1', { mode: 'standalone' }),
      /^it runs standalone/,
    ],
    ['in an earlier epoch', staleEpoch, 'it is in epoch 0, but the leader is in epoch 1'],
    ['cut off', cutOff, /^its container is not attached/],
    [
      'a crash loop',
      crashLoop,
      /^crash loop: restarted \d+ times?, last exit code 1: its configuration is not valid \(.*Invalid config/,
    ],
  ])('names the cause of a member: %s', async (_, harm, cause) => {
    const world = await upWorld();
    // The engine must not restart the member during the check.
    world.engine.restartDelayMs = 60_000;
    world.engine.log('zkd-zk-1', 'Committing global session 0x1');
    await (harm(world) as Promise<unknown> | undefined);
    const { healthy, causes, cluster } = await statusOf(world);
    expect(healthy).toBe(false);
    const found = causes.find(({ member }) => member === 1)?.cause;
    expect(found).toMatch(typeof cause === 'string' ? new RegExp(`^${cause.replace(/[()]/g, '\\$&')}$`) : cause);
    expect(cluster.members[0]?.error).toBe(found);
  });

  it('reports a missing quorum with the number of running and required members', async () => {
    const world = await upWorld();
    await world.engine.stopContainer('zkd-zk-1', { timeoutMs: 1 });
    await world.engine.stopContainer('zkd-zk-2', { timeoutMs: 1 });
    const { causes, cluster } = await statusOf(world);
    expect(causes.find(({ member }) => member === 3)?.cause).toBe(
      'no quorum: 1 of 3 voting members are running, but 2 are needed',
    );
    expect(cluster.leader).toBeNull();
  });

  it('does not report a crash loop for a member that has been serving since its last restart', async () => {
    const world = await upWorld();
    world.zooKeeper.commit('zk');
    for (let round = 1; round <= 3; round += 1) {
      world.engine.exit('zkd-zk-1', 137);
      await new Promise((resolve) => setTimeout(resolve, 30));
    }
    expect(world.engine.container('zkd-zk-1')).toMatchObject({ state: 'running', restarts: 3 });
    expect((await statusOf(world)).causes).toEqual([{ member: 1, cause: 'it keeps crashing (restarts: 3)' }]);
    world.engine.container('zkd-zk-1').startedAt = new Date(Date.now() - 60_000).toISOString();
    expect((await statusOf(world)).causes).toEqual([]);
    expect((await world.up()).changed).toBe(false);
  });
});

function silentWithMyid({ engine, zooKeeper }: World): void {
  engine.container('zkd-zk-1').files.put({ path: '/data/myid', content: '2\n', mode: 0o644, uid: 1000, gid: 1000 });
  zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'port-closed' });
}

function logMissingId({ engine, zooKeeper }: World): void {
  engine.log('zkd-zk-1', 'java.lang.RuntimeException: My id 1 not in the peer list');
  zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'not-serving' });
}

function staleEpoch({ zooKeeper }: World): void {
  zooKeeper.commit('zk', 3);
  zooKeeper.setMisbehaviour('zkd-zk-1', { epoch: 0 });
}

async function cutOff({ engine }: World): Promise<void> {
  const [network] = await engine.listNetworks({ name: 'zkd-zk' });
  await engine.disconnectNetwork(network?.id ?? '', 'zkd-zk-1');
}

async function crashLoop({ engine, zooKeeper }: World): Promise<void> {
  engine.restartDelayMs = 1;
  zooKeeper.setMisbehaviour('zkd-zk-1', {
    crash: { exitCode: 1, logLines: ['ERROR Invalid config, exiting abnormally'] },
  });
  engine.exit('zkd-zk-1', 1);
  await new Promise((resolve) => setTimeout(resolve, 40));
}
