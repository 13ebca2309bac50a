/** The commands that read the registry report why a container is not in it. */
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ContainerSpec } from '../../../../src/engine/index.js';
import { runAgent, type AgentRules } from '../../../../src/services/registry/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { runCommand, runJson } from '../../../support/run-command.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let world: World & { znodes: FakeZooKeeper };
beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('api:1', { exposes: [80] });
  world.engine.addImage('worker:1');
  await world.engine.createNetwork({ name: 'app' });
  await world.up({ explicitSettings: { size: 1 } });
});

const run = (id: string, ...argv: string[]) => runCommand(`containers:${id}`, argv, world);
const json = async (id: string, ...argv: string[]) => (await runJson(`containers:${id}`, argv, world)).document;

async function start(name: string, spec: Partial<ContainerSpec> = {}): Promise<void> {
  await world.engine.createContainer({
    name,
    image: 'api:1',
    network: 'app',
    labels: { 'zkd.service': 'api' },
    ...spec,
  });
  await world.engine.startContainer(name);
}

/** Runs an agent until the end of the test, and waits for its first pass. */
function startAgent(rules: Partial<AgentRules> = {}, messages: string[] = []): Promise<unknown> {
  const defaults: AgentRules = {
    root: '/docker',
    advertise: 'network',
    isExplicit: true,
    tags: [],
    payload: 'none',
    resyncMs: 60_000,
    onExit: 'deregister',
  };
  const controller = new AbortController();
  const open = () => openFakeSession(world.znodes, { servers: [{ host: 'zk', port: 2181 }] });
  return new Promise((onReady) => {
    const running = runAgent(
      { ...defaults, ...rules },
      {
        engine: world.engine,
        open,
        signal: controller.signal,
        log: ({ message }) => void messages.push(message),
        onReady,
      },
    );
    onTestFinished(() => {
      controller.abort();
      return running;
    });
  });
}

describe.each([
  'ls',
  'ls api',
  'inspect api-1',
  'inspect api',
  'resolve api',
  'resolve api --wait --timeout 1s',
  'diff',
])('containers %s', (line) => {
  const [id = '', ...argv] = line.split(' ');

  it('reports an unhealthy container, and does not advise a second agent', async () => {
    await start('api-1');
    world.engine.setHealth('api-1', 'unhealthy');
    await startAgent();
    const { stderr } = await run(id, ...argv);
    expect(stderr).toContain('api-1 is not registered: it is unhealthy');
    expect(stderr).not.toContain('containers agent');
  });

  it("reports a cause that follows from the agent's flags, in JSON", async () => {
    await start('api-1');
    await startAgent({ network: 'back' });
    const document = await json(id, ...argv);
    expect((document['error'] as { details: object } | undefined)?.details ?? document).toMatchObject({
      unregistered: [{ container: 'api-1', service: 'api', cause: 'it has no address on network "back"' }],
    });
  });
});

it.each(['ls', 'inspect', 'resolve'])('containers %s advises an agent if its root has none', async (id) => {
  await start('api-1');
  await startAgent({ root: '/other' });
  expect((await run(id, 'api')).stderr).toMatch(/no agent is running[^]*zkd containers agent --explicit --detach/);
});

it("containers run --wait reports the agent's reason, and does not advise a second agent", async () => {
  await startAgent({ advertise: 'published' });
  const { stderr } = await run('run', '--service', 'api', '--port', '80', '--wait', '--timeout', '100ms', 'api:1');
  expect(stderr).toContain('does not publish port 80');
  expect(stderr).not.toContain('containers agent');
});

it.each([
  ['does not name a service', { labels: {} }],
  ['SERVICE_IGNORE', { env: { SERVICE_IGNORE: '1' } }],
  ['belongs to ensemble "other"', { labels: { 'zkd.service': 'api', 'zkd.run': '{}', 'zkd.run.cluster': 'other' } }],
])('containers inspect reports "%s", which is no drift', async (cause, spec) => {
  await start('api-1', spec);
  expect((await run('inspect', 'api-1')).stderr).toContain(cause);
  expect(await json('diff')).toEqual({ drift: [] });
});

it('a listing with instances names an unhealthy replica without inspecting it', async () => {
  await start('api-1');
  await start('api-2');
  world.engine.setHealth('api-2', 'unhealthy');
  await run('agent', '--once');
  const firstCall = world.engine.calls.length;
  expect(await json('ls', '--connect', 'zk:2181')).toMatchObject({ unregistered: [{ container: 'api-2' }] });
  const methods = world.engine.calls.slice(firstCall).map(({ method }) => method);
  expect(methods.filter((method) => method !== 'close')).toEqual(['identify', 'listContainers']);
});

it('a listing without a missing container does not look for the agent', async () => {
  await start('api-1');
  await run('agent', '--once');
  const firstRequest = world.znodes.requests.length;
  await run('ls');
  expect(JSON.stringify(world.znodes.requests.slice(firstRequest))).not.toContain('/zkd/');
});

describe('containers diff reports a healthy container that cannot be registered', () => {
  const withId = { labels: { 'zkd.service': 'api', 'zkd.id': 'one' } };

  it.each([
    ['without a port', { image: 'worker:1' }],
    [
      'without a port for the service in its variables',
      { image: 'worker:1', labels: {}, env: { SERVICE_NAME: 'api' } },
    ],
    ['without an address', { labels: { 'zkd.service': 'api', 'zkd.network': 'back' } }],
    ['with the id of another one', withId],
  ])('%s, until it is registered manually', async (_, spec) => {
    await start('api-1', withId);
    await run('agent', '--once');
    await start('api-2', spec);
    expect(await json('diff')).toMatchObject({ drift: [{ kind: 'unregistered', service: 'api', container: 'api-2' }] });
    await run('register', 'api-2', '--service', 'api', '--port', '80', '--persistent');
    expect(await json('diff')).toEqual({ drift: [] });
  });
});

describe('a container on several networks', () => {
  async function findRegisteredNetwork(...flags: string[]): Promise<string | undefined> {
    await world.engine.connectNetwork('zkd-zk', 'api-1');
    await run('agent', '--once', ...flags);
    const { address } = await json('resolve', 'api', '--cluster', 'zk');
    return (await world.engine.findContainer('api-1'))?.networks.find((network) => network.address === address)?.name;
  }

  it.each([
    ['the ensemble', {}, [], 'zkd-zk'],
    ['its label', { 'zkd.network': 'app' }, [], 'app'],
    ["the agent's flag", {}, ['--network', 'app'], 'app'],
  ])('is registered on the network of %s', async (_, labels, flags, expected) => {
    await start('api-1', { labels: { 'zkd.service': 'api', ...labels } });
    expect(await findRegisteredNetwork(...flags)).toBe(expected);
  });

  it('is registered on an existing network that the ensemble has joined', async () => {
    await world.up({ name: 'joined', explicitSettings: { size: 1, network: 'app', clientPort: 'auto' } });
    await start('api-1');
    expect(await findRegisteredNetwork('--cluster', 'joined')).toBe('app');
  });
});

it('names the stop signal that a container has ignored', async () => {
  await start('api-1');
  const messages: string[] = [];
  await startAgent({}, messages);
  world.engine.emitEvent(world.engine.container('api-1').id, 'kill', { signal: '15' });
  await expect.poll(() => messages.join('\n')).toContain('api-1 got its stop signal');
  expect((await run('ls')).stderr).toContain('stop signal');
});

it('names the label that selects one of several networks or ports', async () => {
  world.engine.addImage('wide:1', { exposes: [80, 81] });
  await start('api-1');
  await start('api-2', { image: 'wide:1' });
  await world.engine.createNetwork({ name: 'back' });
  await world.engine.connectNetwork('back', 'api-1');
  const { stderr } = await run('ls');
  expect(stderr).toContain('api-1 is not registered: it is on several networks: set the label zkd.network');
  expect(stderr).toContain('api-2 is not registered: it has several ports');
});

it('containers ls for another ZooKeeper ignores the containers of a managed ensemble', async () => {
  await run('run', '--service', 'api', '--port', '80', 'api:1');
  const other = ['--connect', 'other:2181'];
  expect(await json('ls')).toHaveProperty('unregistered');
  expect(await json('ls', ...other)).toEqual({ containers: [] });
  expect(await json('ls', 'api', ...other)).toEqual({ containers: [] });
  world.engine.setHealth('api-1', 'unhealthy');
  await start('manual');
  await run('agent', '--once', ...other);
  expect(await json('ls', ...other)).not.toHaveProperty('unregistered');
});

it.each(['/docker', '/other'])(
  'containers ls names crashed containers beside healthy ones below %s, without more requests',
  async (root) => {
    await run('run', '--service', 'api', '--port', '80', '--replicas', '4', '--root', root, 'api:1');
    await run('run', '--service', 'jobs', '--port', '80', '--root', root, 'api:1');
    await start('by-hand');
    const list = async () => {
      await run('agent', '--once', '--explicit', '--root', root);
      const before = world.engine.calls.length;
      const { unregistered } = await json('ls', '--root', root);
      return { unregistered, calls: world.engine.calls.length - before };
    };
    const { calls } = await list();
    world.engine.exit('api-2', 3);
    world.engine.exit('api-3', 0);
    await world.engine.stopContainer('api-4');
    world.engine.exit('jobs-1', 137, { oom: true });
    world.engine.exit('by-hand', 1);
    expect(await list()).toEqual({
      calls,
      unregistered: [
        { container: 'api-2', service: 'api', cause: 'it is not running (exited, exit code 3)' },
        { container: 'jobs-1', service: 'jobs', cause: 'it is not running (exited, exit code 137)' },
      ],
    });
  },
);
