/** The ZooKeeper at a balancer's stored address can claim that balancer without having its registry id. */
import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import { agentLeasePath } from '../../../src/services/registry/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createBystanderWorld } from '../../support/worlds/bystander-world.js';

useFakeHostPorts();

it('lb rm with ZKD_CONNECT spares a balancer only while the agent of another ZooKeeper claims it', async () => {
  const world = await createBystanderWorld();
  await world.startProject('blog', 2190);
  for (const name of ['zk-lb', 'blue-lb']) await world.succeed(`lb:rm ${name} --force`);
  const inBlog = { env: { ZKD_CONNECT: 'localhost:2190' } };
  // The ZooKeeper of "shop" was recreated empty, so only its agent connects it with the balancer.
  world.znodes.shop.put('/zkd/registry', { data: randomUUID() });
  const { id: engineId } = await world.engine.identify();
  const lease = `${agentLeasePath(engineId, '/docker')}/turn-0000000001`;
  world.znodes.shop.put(lease, { data: JSON.stringify({ claimsAddresses: true }) });

  expect(await world.run('lb:rm web --force', inBlog)).toMatchObject({ exitCode: 3 });
  expect(await world.engine.findContainer('shop-lb')).toMatchObject({ state: 'running' });

  world.znodes.shop.remove(lease);
  await world.succeed('lb:rm web --force', inBlog);
  expect(await world.engine.findContainer('shop-lb')).toBeUndefined();
});
