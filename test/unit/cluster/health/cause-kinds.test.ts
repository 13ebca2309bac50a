/** The doctor decides by these kinds which of its checks reports a cause. */
import { describe, expect, it } from 'vitest';
import { checkStatus } from '../../../../src/cluster/health/status/status.js';
import { ZkdError } from '../../../../src/errors.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { isListing } from '../../../fakes/intercepted-engine.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const FIRST_MEMBER_PORT = 2181;

async function upWorld(): Promise<World> {
  const world = createWorld();
  await world.up();
  return world;
}

async function readKinds({ engine, zooKeeper }: World, probe = zooKeeper.probe): Promise<object> {
  const { status, causeKinds } = await checkStatus(engine, 'zk', probe);
  expect(status.causes.map(({ member }) => member)).toEqual([1]);
  return Object.fromEntries(causeKinds);
}

describe('the kind of a cause', () => {
  it('is certificate-expired if the TLS handshake shows an expired certificate', async () => {
    const world = await upWorld();
    const probe = world.zooKeeper.probeWith(async (address, word, options) => {
      if (address.port !== FIRST_MEMBER_PORT) return world.zooKeeper.probe(address, word, options);
      throw new ZkdError('zookeeper-unavailable', 'expired', { details: { reason: 'certificate-expired' } });
    });
    expect(await readKinds(world, probe)).toEqual({ 1: 'certificate-expired' });
  });

  it('is data-differs if a member has a different number of znodes', async () => {
    const world = await upWorld();
    const probe = world.zooKeeper.probeWith(async (address, word, options) => {
      const response = await world.zooKeeper.probe(address, word, options);
      return address.port === FIRST_MEMBER_PORT ? response.replace(/Node count: \d+/, 'Node count: 999') : response;
    });
    expect(await readKinds(world, probe)).toEqual({ 1: 'data-differs' });
  });

  it('is incomplete-files if a running member has no snapshot', async () => {
    const world = await upWorld();
    const { onExec } = world.engine;
    world.engine.onExec = (container, options) => {
      if (container.name === 'zkd-zk-1' && isListing('exec', [container.id, options]))
        return { stdout: Buffer.from('process a\ntime 1700000000\nfile log.100000001\n') };
      return onExec?.(container, options) ?? {};
    };
    expect(await readKinds(world)).toEqual({ 1: 'incomplete-files' });
  });

  it('is absent for any other cause', async () => {
    const world = await upWorld();
    await world.engine.pauseContainer('zkd-zk-1');
    expect(await readKinds(world)).toEqual({});
  });
});
