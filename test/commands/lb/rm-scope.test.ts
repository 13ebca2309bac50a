/** Which balancer the name of a service selects if the engine has several ZooKeepers. */
import { beforeEach, describe, expect, it } from 'vitest';
import { findBalancers } from '../../../src/services/balancer/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createBystanderWorld, SHOP, type BystanderWorld } from '../../support/worlds/bystander-world.js';

useFakeHostPorts();

let world: BystanderWorld;
beforeEach(async () => {
  world = await createBystanderWorld();
});

const IN_BLUE = { env: { ZKD_CLUSTER: 'blue' } };
const listBalancers = async () => (await findBalancers(world.engine)).map(({ name }) => name).sort();

describe('lb rm SERVICE', () => {
  it('spares and names the balancer of another ensemble, until that ensemble is gone', async () => {
    for (const name of ['blue-lb', 'shop-lb']) await world.succeed(`lb:rm ${name} --force`, IN_BLUE);
    const stderr = expect.stringContaining('"zk-lb" belongs to ensemble "zk"') as string;
    expect(await world.run('lb:rm web --force', IN_BLUE)).toMatchObject({ exitCode: 3, stderr });
    expect(await world.run('lb:rm web --force --missing-ok', IN_BLUE)).toMatchObject({ exitCode: 0, stderr });
    await world.succeed('cluster:down zk --volumes --force');
    expect(await world.run('lb:rm web --force --cluster blue')).toMatchObject({ exitCode: 3 });
    expect(await listBalancers()).toEqual(['zk-lb']);
    await world.succeed('lb:rm web --force', IN_BLUE);
    expect(await listBalancers()).toEqual([]);
  });

  it('finds the balancer of a remote, and that of a removed ensemble', async () => {
    await world.succeed(`remote:add prod --connect ${SHOP}`);
    await world.succeed('lb:rm web --force --cluster prod');
    await world.succeed('cluster:down blue --volumes --force');
    await world.succeed('lb:rm web --force --cluster blue');
    expect(await listBalancers()).toEqual(['zk-lb']);
  });

  it('finds the balancer for ZKD_CONNECT', async () => {
    const options = { env: { ZKD_CONNECT: SHOP } };
    await world.succeed('lb:rm web --force', options);
    expect(await listBalancers()).toEqual(['blue-lb', 'zk-lb']);
  });

  it('spares the balancer of another ensemble for ZKD_CONNECT, unless the servers there are unknown', async () => {
    for (const name of ['blue-lb', 'shop-lb']) await world.succeed(`lb:rm ${name} --force`);
    expect(await world.run('lb:rm web --force', { env: { ZKD_CONNECT: SHOP } })).toMatchObject({ exitCode: 3 });
    await world.succeed('lb:rm web --force', { env: { ZKD_CONNECT: 'proxy.example:2181' } });
  });

  it('finds the balancer of a remote that has been removed', async () => {
    await world.succeed(`remote:add prod --connect ${SHOP}`);
    await world.succeed('lb:up web --name prod-lb --network shop_default --cluster prod');
    await world.succeed('remote:rm prod');
    await world.succeed('lb:rm web --force --cluster prod');
    expect(await listBalancers()).toEqual(['blue-lb', 'shop-lb', 'zk-lb']);
  });

  it('treats an ensemble and a remote with its address as the same ZooKeeper', async () => {
    await world.succeed('remote:add alias --connect localhost:2281');
    await world.succeed('lb:rm web --force', { env: { ZKD_CLUSTER: 'alias' } });
    await world.succeed('lb:up web --network zkd-blue --cluster alias');
    await world.succeed('lb:rm web --force', IN_BLUE);
    expect(await listBalancers()).toEqual(['shop-lb', 'zk-lb']);
  });

  it('spares the balancer of a compose project, also if its server is stopped', async () => {
    for (const name of ['blue-lb', 'zk-lb']) await world.succeed(`lb:rm ${name} --force`);
    expect(await world.run('lb:rm web --force', { env: { ZKD_CLUSTER: 'gone' } })).toMatchObject({ exitCode: 3 });
    await world.engine.stopContainer('shop-zookeeper-1');
    expect(await world.run('lb:rm web --force', IN_BLUE)).toMatchObject({ exitCode: 3 });
  });

  it('does not guess among several', async () => {
    expect(await world.run('lb:rm web --force')).toMatchObject({ exitCode: 2 });
    await world.engine.removeContainer('shop-zookeeper-1', { force: true });
    expect(await world.run('lb:rm web --force', { env: { ZKD_CLUSTER: 'unknown' } })).toMatchObject({ exitCode: 2 });
    expect(await listBalancers()).toHaveLength(3);
  });
});
