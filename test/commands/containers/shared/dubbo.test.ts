import { beforeEach, describe, expect, it } from 'vitest';
import { loadCapturedZnodes } from '../../../support/fixtures/captured-znodes.js';
import { createRegistryWorld, recordMutations, type RegistryWorld } from '../../../support/worlds/registry-world.js';

let world: RegistryWorld;
beforeEach(async () => {
  world = await createRegistryWorld();
});

const API = 'com.example.OrderService';
const ROOT = ['--root', '/dubbo'];

const publish = (url: string, folder = 'providers'): void =>
  world.znodes.put(`/dubbo/${API}/${folder}/${encodeURIComponent(url)}`);
const list = async (): Promise<unknown> => (await world.json('ls', ROOT)).document['containers'];
const resolve = async (...flags: string[]): Promise<string> =>
  (await world.run('resolve', [API, ...ROOT, ...flags])).stdout;

/** Starts the container `orders`, and returns its address. */
async function startOrders(): Promise<string> {
  const { engine } = world;
  await engine.startContainer(await engine.createContainer({ name: 'orders', image: 'web:1', network: 'app' }));
  return (await engine.findContainer('orders'))?.networks[0]?.address ?? '';
}

describe('a real Dubbo provider', () => {
  const provider = { service: API, id: '172.18.0.3:20897:0.0.0', format: 'dubbo', usable: true, weight: 1 };
  beforeEach(() => loadCapturedZnodes(world.znodes, 'dubbo'));

  it("is listed without Dubbo's other znodes", async () => {
    publish(`consumer://10.0.0.9/${API}`, 'consumers');
    for (const path of [`${API}/routers`, `${API}/configurators`, 'config/dubbo', `mapping/${API}`, 'metadata/app/1'])
      world.znodes.put(`/dubbo/${path}`);
    expect(await list()).toMatchObject([provider]);
  });

  it.each([`${API}/${provider.id}`, '172.18.0.3:20897'])('can be inspected as %s', async (name) => {
    const { document } = await world.json('inspect', [name, ...ROOT]);
    expect(document['registration']).toMatchObject({ ...provider, metadata: { method: 'find', protocol: 'dubbo' } });
  });

  it('takes turns with a provider that states the default weight', async () => {
    publish(`tri://10.0.0.2:50051/${API}?weight=100`);
    expect([await resolve(), await resolve()].sort()).toEqual(['10.0.0.2:50051\n', '172.18.0.3:20897\n']);
  });
});

describe('a provider of an interface', () => {
  it.each([
    ['dubbo://a:1/x?enabled=false', { usable: false, problem: null }],
    ['dubbo://a:1/x?disabled=true', { usable: false, problem: null }],
    ['dubbo://a:1/x?disabled=false&enabled=false', { usable: true }],
    ['dubbo://a:1/x?weight=0', { usable: false }],
    ['dubbo://a:1/x?weight=200&application=shop', { weight: 2, name: 'shop' }],
    ['dubbo://a:1/x?weight=heavy', { weight: 1 }],
    ['http://user:secret@a:80/x', { id: 'a:80', address: 'a', port: 80 }],
    ['dubbo://[fd00::1]:1/x', { address: 'fd00::1', port: 1 }],
    ['dubbo://a/x', { usable: false, problem: 'has no port' }],
    ['dubbo://-a:1/x', { usable: false, address: null }],
    ['dubbo://a:1/x?group=a\nb', { usable: false, problem: 'has control characters in its name' }],
  ])('is read from %j', async (url, expected) => {
    publish(url);
    expect(await list()).toMatchObject([expected]);
  });

  it('is distinguished by its group and version', async () => {
    for (const url of ['a:1/x?version=1', 'a:1/x?version=2&group=eu', 'b:1/x?version=1']) publish(`dubbo://${url}`);
    expect(await list()).toMatchObject([{ id: 'a:1:1' }, { id: 'a:1:eu:2' }, { id: 'b:1:1' }]);
    expect(await resolve('--all', '--tag', 'version=2')).toBe('a:1\n');
    expect((await world.run('diff', ROOT)).stdout).not.toContain('duplicate');
  });

  it('counts only with its newer record after a restart', async () => {
    publish('dubbo://a:1/x?pid=1');
    publish('dubbo://a:1/x?pid=2');
    const { document } = await world.json('inspect', [`${API}/a:1`, ...ROOT]);
    expect(document['registration']).toMatchObject({ metadata: { pid: '2' } });
    const { stdout } = await world.run('resolve', [API, '--all', ...ROOT]);
    expect(stdout.match(/^a:1$/gm)).toHaveLength(1);
  });

  it.each(['drain', 'undrain', 'deregister'])('is not changed by %s', async (command) => {
    publish(`dubbo://${await startOrders()}:20880/${API}`);
    const mutations = recordMutations(world);
    expect((await world.run(command, ['orders', ...ROOT])).exitCode).toBe(12);
    expect(mutations()).toEqual([]);
  });
});

it('an ordinary instance may be named like a folder of Dubbo', async () => {
  await world.serve('web', 'providers');
  expect((await world.run('ls', ['-o', 'name'])).stdout).toBe('web/providers\n');
});

it('a drain marks a record of Dubbo 3, and warns only about that container', async () => {
  const payload = { '@class': 'org.apache.dubbo.registry.zookeeper.ZookeeperInstance', metadata: {} };
  const record = { address: await startOrders(), port: 20_880, serviceType: 'DYNAMIC', payload };
  world.znodes.put('/docker/orders/one', { data: JSON.stringify(record) });
  await world.serve('web', 'web-1');
  const { exitCode, stderr } = await world.run('drain', ['orders']);
  expect(exitCode).toBe(0);
  expect(stderr).toContain("Dubbo's consumers ignore a drain");
  const { document } = await world.json('inspect', ['orders']);
  expect(document['registration']).toMatchObject({ format: 'curator', drained: true });
  expect((await world.run('drain', ['web-1'])).stderr).not.toContain('Dubbo');
});
