/** Tests balancers whose containers get other addresses, with and without the engine's name server. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  findBalancers,
  planSyncAll,
  reconcileBalancers,
  type BalancerSummary,
} from '../../../../src/services/balancer/index.js';
import { parseIdentity } from '../../../../src/services/registry/index.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { server, swapAddresses, useRunningBalancer, world } from '../../../support/fixtures/running-balancer.js';
import { CONNECT } from '../../../support/worlds/znode-world.js';

useRunningBalancer();
beforeEach(() => world.serve('other', 'other-1'));

const addresses = (): string[] =>
  world
    .servers()
    .map((line) => line.split(' ')[1] ?? '')
    .sort();
const addressesOf = async (...names: string[]): Promise<string[]> => (await Promise.all(names.map(server))).sort();
const stop = (name: string): Promise<unknown> => world.engine.stopContainer(name, { timeoutMs: 0 });

async function list(): Promise<BalancerSummary | undefined> {
  const { document } = await world.json('ls', []);
  return (document['balancers'] as BalancerSummary[])[0];
}

/** Stops a container, and gives its address to one of another service. */
async function stopAndLoseAddress(name: string): Promise<void> {
  swapAddresses(name, 'other-1');
  await stop(name);
}

async function useNameServer(): Promise<void> {
  world.haproxy.hasNameServer = true;
  await world.run('sync', []);
  world.haproxy.changes.length = 0;
}

/** Starts to reconcile the balancer, and resolves after the first pass. */
async function startReconciler() {
  const controller = new AbortController();
  const sessions: ZooKeeperSession[] = [];
  const held: string[] = [];
  let lookCount = 0;
  world.haproxy.onMode = (_, mode) => {
    if (mode === 'look') lookCount += 1;
  };
  const reconciling = reconcileBalancers({
    engine: world.engine,
    async open() {
      const session = await openFakeSession(world.znodes);
      sessions.push(session);
      return session;
    },
    registry: () => Promise.resolve(parseIdentity(undefined, CONNECT)),
    windowMs: 60_000,
    signal: controller.signal,
    log: {
      synced: (_, synced) => held.push(...synced.held),
      failed() {},
      skipped() {},
      recovered() {},
      connection() {},
    },
  });
  onTestFinished(async () => {
    controller.abort();
    await reconciling;
  });
  /** Resolves when a pass has started and ended after this call. A balancer has one pass at a time. */
  const runPass = async (): Promise<void> => {
    const before = lookCount;
    const hasPassed = (): void => {
      world.engine.emitEvent('zkd-lb-web', 'start');
      expect(lookCount).toBeGreaterThan(before + 2);
    };
    await vi.waitFor(hasPassed, { interval: 20, timeout: 10_000 });
  };
  await runPass();
  return { sessions, held, runPass };
}

describe.each([
  ['with', true],
  ['without', false],
])('a balancer %s a name server', (_, hasNameServer) => {
  beforeEach(() => (hasNameServer ? useNameServer() : undefined));

  it('keeps both servers if their records have the addresses of each other', async () => {
    swapAddresses('web-1', 'web-2');
    expect((await world.run('sync', [])).stdout).toContain('nothing to do');
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it('keeps a server whose record has the address of another service, at its current address', async () => {
    swapAddresses('web-1', 'other-1');
    await world.run('sync', []);
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it('holds a server at its current address', async () => {
    swapAddresses('web-1', 'other-1');
    world.forget('web');
    await world.run('sync', []);
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it.each(['a fixed address', 'a host name'])('keeps to %s whose record names no container', async (kind) => {
    const key = await server('other-1');
    const [ip = ''] = key.split(':');
    world.haproxy.hosts.set('own', ip);
    const record = { name: 'web', id: 'own', address: kind === 'a host name' ? 'own' : ip, port: 80 };
    world.znodes.put('/docker/web/own', {
      data: JSON.stringify({ ...record, serviceType: 'STATIC', registrationTimeUTC: 1 }),
    });
    await world.run('sync', []);
    expect(addresses()).toContain(key);
    // Another container gets the address, as when Compose recreates one.
    await world.serve('other', 'other-2');
    swapAddresses('other-1', 'other-2');
    expect(addresses()).toContain(key);
    expect(await list()).toMatchObject({ up: 3, total: 3 });
    await world.engine.stopContainer('zkd-lb-web', { timeoutMs: 0 });
    await world.engine.startContainer('zkd-lb-web');
    expect(addresses()).toContain(key);
    const { sessions, runPass } = await startReconciler();
    for (const session of sessions) world.znodes.disconnect(session);
    swapAddresses('other-1', 'other-2');
    await runPass();
    expect(addresses()).toContain(key);
  });

  it('does not hold a stopped server whose address another container has', async () => {
    await stopAndLoseAddress('web-1');
    world.forget('web');
    await world.run('sync', []);
    expect(await list()).toMatchObject({ total: 1, held: 1 });
  });

  it('starts with the current addresses of its servers after lb up', async () => {
    await stop('zkd-lb-web');
    swapAddresses('web-1', 'other-1');
    await world.run('up', ['web']);
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it('is not listed with a container of another service as a server that is up', async () => {
    await stopAndLoseAddress('web-1');
    expect(await list()).toMatchObject({ up: 1, total: 2 });
    world.haproxy.down.add(await server('web-2'));
    const { up, failedChecks = [] } = (await list()) ?? {};
    expect([up, failedChecks]).toEqual([0, expect.arrayContaining([expect.objectContaining({ status: 'NOADDR' })])]);
  });

  it('holds a running server that has got the registered address of a stopped one', async () => {
    const { runPass } = await startReconciler();
    swapAddresses('web-1', 'web-2');
    await stop('web-1');
    world.forget('web');
    await vi.waitFor(async () => expect(await list()).toMatchObject({ held: 1 }));
    await runPass();
    expect(addresses()).toEqual(await addressesOf('web-2'));
  });

  it('keeps its held servers beyond the hold time while the registry is unavailable', async () => {
    const { sessions, held, runPass } = await startReconciler();
    world.forget('web');
    await vi.waitFor(() => expect(held).toHaveLength(2));
    for (const session of sessions) world.znodes.disconnect(session);
    await runPass();
    const path = '/zkd/gone.json';
    const memory = world.container().files.get(path)?.content?.toString() ?? '';
    const content = memory.replaceAll(/"since":\d+/g, '"since":1');
    world.container().files.put({ path, content, mode: 0o600, uid: 99, gid: 99 });
    swapAddresses('web-1', 'other-1');
    await runPass();
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
    await world.register('web', 'web-1');
    for (const session of sessions.slice()) world.znodes.reconnect(session);
    await expect.poll(addresses).toEqual(await addressesOf('web-1'));
  });
});

describe('a balancer with a name server', () => {
  it('gets the names by one reload, which keeps its servers', async () => {
    const before = world.servers();
    world.haproxy.hasNameServer = true;
    expect((await world.run('sync', [])).stdout).toContain('changed (by reloading)');
    expect([world.haproxy.changes, world.servers()]).toEqual([['reload'], before]);
    expect((await world.run('sync', [])).stdout).toContain('nothing to do');
  });

  /** Turns the configuration into version 1, which zkd 0.12.0 wrote. */
  function downgradeConfiguration(): void {
    const path = '/zkd/haproxy.cfg';
    const current = world.container().files.get(path)?.content?.toString() ?? '';
    const content = current.replaceAll(' followed', '').replace(/^# version .*\n/m, '');
    world.container().files.put({ path, content, mode: 0o600, uid: 99, gid: 99 });
  }

  it('does not count the container of another service as up in a configuration of version 1', async () => {
    downgradeConfiguration();
    swapAddresses('web-1', 'other-1');
    expect(await list()).toMatchObject({ up: 1, total: 2 });
  });

  it('gives the other servers their names if its first update concerns only one container', async () => {
    world.haproxy.hasNameServer = true;
    downgradeConfiguration();
    const session = await openFakeSession(world.znodes);
    const only = { id: world.engine.container('web-2').id, endpoints: [] };
    await planSyncAll(session, world.engine, await findBalancers(world.engine), only).apply();
    swapAddresses('web-1', 'other-1');
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it('is listed with the command that gives it the names', async () => {
    expect((await world.run('ls', [])).stderr).toBe('');
    world.haproxy.hasNameServer = true;
    const { stderr } = await world.run('ls', []);
    expect(stderr).toMatch(/^.*zkd-lb-web: its servers have fixed addresses.*zkd lb sync zkd-lb-web --connect \S+\n$/);
    await world.run('sync', ['zkd-lb-web', '--connect', CONNECT]);
    expect((await world.run('ls', [])).stderr).toBe('');
  });

  it.each(['app', 'App'])('keeps to its network "%s" if it shares another one with a server', async (network) => {
    world.haproxy.hasNameServer = true;
    if (network !== 'app') await world.engine.createNetwork({ name: network });
    await world.engine.createNetwork({ name: 'Another' });
    await world.engine.startContainer(await world.engine.createContainer({ name: 'db-1', image: 'web:1', network }));
    const key = await server('db-1');
    await world.register('db', 'db-1', { address: key.split(':')[0] });
    await world.run('up', ['db', '--network', network]);
    for (const name of ['db-1', 'zkd-lb-db']) await world.engine.connectNetwork('Another', name);
    expect((await world.run('ls', [])).stderr).toContain('zkd-lb-db: its networks have changed');
    await world.run('sync', []);
    expect(world.servers('zkd-lb-db')).toEqual([expect.stringContaining(key)]);
    expect((await world.run('ls', [])).stderr).toBe('');
  });

  it('is listed with the current addresses of its servers, without any update', async () => {
    await useNameServer();
    swapAddresses('web-1', 'other-1');
    const servers = [await server('web-1'), await server('web-2')].map((key) => ({ server: key, up: true }));
    expect((await list())?.servers).toEqual(
      expect.arrayContaining(servers.map((one) => expect.objectContaining(one) as unknown)),
    );
  });

  it('keeps the slot of a registered container that has not started yet', async () => {
    await useNameServer();
    await stopAndLoseAddress('web-1');
    await world.run('up', ['web', '--check-path', '/']);
    expect(addresses()).toEqual(await addressesOf('web-2'));
    await world.engine.startContainer('web-1');
    expect(addresses()).toEqual(await addressesOf('web-1', 'web-2'));
  });

  it('adds and removes containers and other servers without a reload', async () => {
    await useNameServer();
    world.forget('web', 'web-1');
    await world.run('sync', []);
    await world.serve('web', 'far', { address: '10.9.9.9' });
    await world.serve('web', 'web-3');
    await world.run('sync', []);
    expect(new Set(world.haproxy.changes)).toEqual(new Set(['runtime']));
    expect(addresses()).toEqual(['10.9.9.9:80', ...(await addressesOf('web-2', 'web-3'))]);
  });

  it('reloads if a fixed address needs a slot that has had a name', async () => {
    world.haproxy.hasNameServer = true;
    await world.run('up', ['web', '--name', 'small', '--slots', '2']);
    world.forget('web', 'web-1');
    await world.serve('web', 'far', { address: '10.9.9.9' });
    expect((await world.run('sync', ['small'])).stdout).toContain('(by reloading)');
    expect(world.servers('small')).toContainEqual(expect.stringContaining('10.9.9.9:80'));
  });
});

it('a configuration of a newer zkd is left unchanged', async () => {
  const path = '/zkd/haproxy.cfg';
  const content = (world.container().files.get(path)?.content?.toString() ?? '').replace('# version 2', '# version 3');
  world.container().files.put({ path, content, mode: 0o600, uid: 99, gid: 99 });
  await world.serve('web', 'web-3');
  expect((await world.run('sync', [])).stderr).toContain('newer zkd');
  expect(await world.run('up', ['web'])).toMatchObject({ exitCode: 12 });
  expect(world.haproxy.changes).toEqual([]);
});
