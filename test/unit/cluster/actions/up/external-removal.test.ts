/** Another process removes containers while zkd works, or has removed them without their volumes. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../../src/errors.js';
import { listClusters } from '../../../../../src/cluster/index.js';
import { takeDown } from '../../../../../src/cluster/actions/removal/down.js';
import { interceptEngine } from '../../../../fakes/intercepted-engine.js';
import { useFakeHostPorts } from '../../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../../support/failure-of.js';

useFakeHostPorts();

const never = new AbortController().signal;

describe('up while another process removes the containers', () => {
  it('stops waiting immediately with a conflict', async () => {
    const world = createWorld();
    world.zooKeeper.setMisbehaviour('zkd-zk-1', { probeFailure: 'not-serving' });
    const failing = failureOf(world.up({ explicitSettings: { size: 1 }, timeoutMs: 60_000 }));
    await expect.poll(() => world.progressLines.join('\n')).toContain('wait until the ensemble is ready');
    await world.engine.removeContainer('zkd-zk-1', { force: true });
    expect(await failing).toMatchObject({ code: 'conflict' });
  });

  it('also fails with a conflict if a step finds its container missing', async () => {
    const world = createWorld();
    world.engine.failNext(
      'setRestartPolicy',
      new ZkdError('not-found', 'gone', { details: { reason: 'no-such-container' } }),
    );
    expect(await failureOf(world.up({ explicitSettings: { size: 1 } }))).toMatchObject({ code: 'conflict' });
    expect(await world.inventory()).toEqual([]);
  });
});

describe('an ephemeral ensemble whose containers were removed without their volumes', () => {
  async function orphaned() {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1, ephemeral: true } });
    await world.engine.removeContainer('zkd-zk-1', { force: true, anonymousVolumes: false });
    return world;
  }

  it('no longer counts as an ensemble', async () => {
    const world = await orphaned();
    expect(await listClusters(world.engine)).toEqual([]);
    expect(await world.up({ mode: 'run', explicitSettings: { size: 1, ephemeral: true } })).toMatchObject({
      changed: true,
    });
  });

  it('leaves nothing behind after down', async () => {
    const world = await orphaned();
    expect(await world.inventory()).not.toEqual([]);
    await world.down();
    expect(await world.inventory()).toEqual([]);
  });
});

describe('rm of a member that is named twice', () => {
  it('counts the member once, and keeps the network for the others', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 2 } });
    expect((await world.rm({ members: [1, 1], force: true })).members).toHaveLength(1);
    expect(await world.inventory()).toContain('network zkd-zk');
  });
});

describe('an interruption of down', () => {
  it('stops it before the network and volumes are removed', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    const stop = new AbortController();
    const engine = interceptEngine(world.engine, ({ method }) => {
      if (method === 'removeContainer') stop.abort(new ZkdError('interrupted', 'Interrupted by SIGINT'));
    });
    const request = { name: 'zk', volumes: true, force: false };
    expect(
      await failureOf(
        takeDown(request, { engine, probe: world.zooKeeper.probe, observer: world.observer, signal: stop.signal }),
      ),
    ).toMatchObject({
      code: 'interrupted',
    });
    expect(await world.inventory()).toEqual([
      'network zkd-zk',
      'volume zkd-zk-1-conf',
      'volume zkd-zk-1-data',
      'volume zkd-zk-1-datalog',
    ]);
  });

  it('does not wait for a member that does not stop', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    const stop = new AbortController();
    const engine = interceptEngine(world.engine, ({ method }) => {
      if (method !== 'stopContainer') return;
      stop.abort(new ZkdError('terminated', 'Ended by SIGTERM'));
      return new Promise(() => undefined);
    });
    const request = { name: 'zk', volumes: false, force: false };
    expect(
      await failureOf(
        takeDown(request, { engine, probe: world.zooKeeper.probe, observer: world.observer, signal: stop.signal }),
      ),
    ).toMatchObject({
      code: 'terminated',
    });
  });
});

it('accepts a quorum that appears at the last check', async () => {
  const world = createWorld();
  expect(await world.up({ explicitSettings: { size: 1 }, timeoutMs: 1 }, never)).toMatchObject({ changed: true });
});
