/** `up`, `status` and lists when zkd itself runs in a container on the engine. */
import { describe, expect, it } from 'vitest';
import { listClusters } from '../../../../../src/cluster/observe/list.js';
import { listMembers } from '../../../../../src/cluster/health/status/list-members.js';
import { choosePorts } from '../../../../../src/cluster/placement/port-choice.js';
import { DEFAULT_SETTINGS } from '../../../../../src/cluster/model/settings.js';
import { readStatus } from '../../../../../src/cluster/health/status/status.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../../support/failure-of.js';

const taken = useFakeHostPorts();

const probed = ({ zooKeeper }: World): string[] =>
  [...new Set(zooKeeper.queries.map((question) => question.replace(/^\w+ /, '')))].sort();

describe('on the network of the ensemble', () => {
  it('up probes the members by their names and ports, and shows these addresses', async () => {
    const world = createWorld();
    await world.runInContainer('job');
    const { cluster } = await world.up({ explicitSettings: { size: 2, network: 'job' } });
    expect(probed(world)).toEqual(['zkd-zk-1:2181', 'zkd-zk-2:2182']);
    expect(cluster?.connect).toBe('zkd-zk-1:2181,zkd-zk-2:2182');
    expect((await listMembers(world.engine, 'zk')).map(({ address }) => address)).toEqual([
      'zkd-zk-1:2181',
      'zkd-zk-2:2182',
    ]);
    expect(await listClusters(world.engine)).toMatchObject([{ connect: 'zkd-zk-1:2181,zkd-zk-2:2182' }]);
  });

  it('the ports of zkd’s own container are not mistaken for the host’s', async () => {
    const world = createWorld();
    taken.add(2181);
    await world.runInContainer('job');
    expect((await choosePorts(world.engine, 'zk', DEFAULT_SETTINGS, undefined)).ports[1]).toBe(2181);
    world.engine.ownContainer = undefined;
    expect((await choosePorts(world.engine, 'zk', DEFAULT_SETTINGS, undefined)).ports[1]).not.toBe(2181);
  });

  it('a network that is connected during the wait is used from then on', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    await world.runInContainer('bridge');
    expect((await readStatus(world.engine, 'zk', world.zooKeeper.probe)).healthy).toBe(false);
    const [network] = await world.engine.listNetworks({ name: 'zkd-zk' });
    await world.engine.connectNetwork(network?.id ?? '', 'ci');
    expect((await readStatus(world.engine, 'zk', world.zooKeeper.probe)).healthy).toBe(true);
  });
});

describe('off the network of the ensemble', () => {
  it('up creates nothing, suggests a network, and exits with code 2', async () => {
    const world = createWorld();
    await world.runInContainer('bridge');
    const before = await world.inventory();
    const failure = await failureOf(world.up());
    expect(failure.code).toBe('usage');
    expect(failure.message).toContain('zkd runs in container "ci", which is not on network "zkd-zk"');
    expect(failure.suggestions).toContain('Then run the same command with --network zk-net');
    expect(await world.inventory()).toEqual(before);
  });

  it('up --no-wait creates the ensemble, and reports that its health was not checked', async () => {
    const world = createWorld();
    await world.runInContainer('bridge');
    const { changed, cluster } = await world.up({ explicitSettings: { size: 1 }, wait: false });
    expect({ changed, error: cluster?.members[0]?.mode }).toEqual({ changed: true, error: null });
    expect(world.progressLines.filter((line) => line.startsWith('warning'))).toEqual([
      expect.stringContaining('cannot be reached from here: zkd runs in container "ci"'),
    ]);
    expect(probed(world)).toEqual([]);
  });

  it('up does not change a running ensemble, suggests how to connect, and exits with code 6', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 3 } });
    await world.runInContainer('bridge');
    await world.engine.stopContainer('zkd-zk-2', { timeoutMs: 0 });
    const before = await world.inventory();
    const failure = await failureOf(world.up());
    expect(failure).toMatchObject({
      code: 'zookeeper-unavailable',
      suggestions: ['docker network connect zkd-zk ci', expect.any(String)],
    });
    expect(await world.inventory()).toEqual(before);
    expect(await failureOf(world.up({ dryRun: true }))).toMatchObject({ code: 'zookeeper-unavailable' });
    expect((await world.up({ wait: false })).changed).toBe(true);
  });

  it('status probes no member, because another server may respond on the container’s loopback', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 3 } });
    await world.runInContainer('bridge');
    await world.engine.stopContainer('zkd-zk-2', { timeoutMs: 0 });
    const before = world.zooKeeper.queries.length;
    const { healthy, causes, cluster } = await readStatus(world.engine, 'zk', world.zooKeeper.probe);
    expect(world.zooKeeper.queries.slice(before)).toEqual([]);
    expect(healthy).toBe(false);
    const reason =
      'cannot be reached from here: zkd runs in container "ci", which is not on network "zkd-zk" (docker network connect zkd-zk ci)';
    expect(causes).toEqual([
      { member: 1, cause: reason },
      { member: 2, cause: expect.stringMatching(/^not running/) as string },
      { member: 3, cause: reason },
    ]);
    expect(cluster.connect).toBe('127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183');
  });
});

describe('with the network of the engine’s host', () => {
  it('zkd behaves as it does on that host', async () => {
    const world = createWorld();
    await world.runInContainer('host');
    const { cluster } = await world.up({ explicitSettings: { size: 1 } });
    expect(cluster?.connect).toBe('127.0.0.1:2181');
  });
});

it('the detection costs no engine call if zkd runs on a host', async () => {
  const world = createWorld();
  await world.up({ explicitSettings: { size: 1 } });
  expect(world.engine.calls.filter(({ method }) => method === 'findOwnContainer')).toEqual([]);
});
