/** Commands that are suspended while another process takes their turn, and then continue with outdated knowledge. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine, isReadOnlyCall } from '../../../fakes/intercepted-engine.js';
import { runCommand, type RunResult } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { signalsFromNow } from '../../../support/signals.js';
import { createBalancerWorld, type BalancerWorld } from '../../../support/worlds/balancer-world.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';
import { startAgent } from '../../../support/worlds/registry-agent.js';
import { CONNECT } from '../../../support/worlds/znode-world.js';
import { ZkdError } from '../../../../src/errors.js';
import type { ZooKeeperSession } from '../../../../src/zookeeper/index.js';

// On a busy machine, loading the commands would take longer than the first hook may.
await Promise.all([
  import('../../../../src/commands/config/sync.js'),
  import('../../../../src/commands/containers/agent.js'),
  import('../../../../src/commands/containers/rollout.js'),
  import('../../../../src/commands/lb/up.js'),
]);

useFakeHostPorts();
useQuickTime();

const FILE = '/etc/app.env';
const SYNC = `config sync shop --service web --path ${FILE}`;
const STOP_FIRST = 'containers rollout web --env A=1 --order stop-first';

let world: BalancerWorld;
/** The sessions of the command that `start` has started. */
let sessions: ZooKeeperSession[];
let changes: string[];

type Options = NonNullable<Parameters<typeof runCommand>[3]>;

function zkd(
  line: string,
  engine = interceptEngine(world.engine, () => undefined),
  options: Options = {},
): Promise<RunResult> {
  const [topic, verb, ...argv] = line.split(' ');
  const env = { ZKD_CONNECT: CONNECT, ZKD_CONTAINERS_NETWORK: 'app', ZKD_LB_NETWORK: 'app' };
  return runCommand(`${topic}:${verb}`, argv, { ...createWorld(), engine, znodes: world.znodes }, { env, ...options });
}

async function succeed(...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { exitCode, stderr } = await zkd(line);
    expect(exitCode, `${line}: ${stderr}`).toBe(0);
  }
}

/** Starts a command, and runs `meanwhile` during its first call of `method`. `changes` lists its later changes. */
function start(line: string, method: string, meanwhile: () => Promise<void> | void): Promise<RunResult> {
  let hasContinued = false;
  const engine = interceptEngine(world.engine, async (call) => {
    if (hasContinued && !isReadOnlyCall(call.method)) changes.push(call.method);
    if (hasContinued || call.method !== method) return;
    hasContinued = true;
    await meanwhile();
  });
  return zkd(line, engine, { onSession: (session) => sessions.push(session) });
}

/** Starts an agent, and gives the containers a health check, so that zkd does not connect to their ports. */
function prepareRollouts(): void {
  const { engine } = world;
  const { onStart } = engine;
  engine.onStart = async (container) => {
    await onStart?.(container);
    if (container.name.startsWith('web-')) engine.setHealth(container.id, 'healthy');
  };
  engine.setHealth('web-1', 'healthy');
  startAgent(world);
}

function expireSessions(): void {
  for (const session of sessions) world.znodes.expire(session);
}

function removeLeases(): void {
  for (const path of world.znodes.tree.paths.filter((one) => one.includes('/turn-'))) world.znodes.remove(path);
}

const readFile = async (): Promise<string> => String(await world.engine.readFile('web-1', FILE));

beforeEach(async () => {
  world = await createBalancerWorld();
  sessions = [];
  changes = [];
  // Several commands share the engine.
  world.engine.close = async () => undefined;
  world.engine.addImage('haproxy:new');
  world.engine.addImage('web:1', { files: { '/etc/passwd': '' } });
  await succeed('containers run --service web --port 80 --network app web:1', 'containers agent --once');
  await succeed('config set shop/pool 1', SYNC, 'config set shop/pool 2', 'lb up web --publish 8080');
});

function expectLostLease({ stdout }: RunResult, exitCode: number): void {
  expect(JSON.parse(stdout)).toMatchObject({
    error: {
      exitCode,
      message: expect.stringContaining('its lock') as string,
      suggestions: expect.arrayContaining([expect.stringContaining('run the same command again')]) as unknown,
      details: { reason: 'lease-lost' },
    },
  });
  expect(stdout).not.toMatch(/rollback|rolled back/i);
}

describe.each([
  ['whose session has expired', expireSessions, 6],
  ['whose lease was removed', removeLeases, 4],
])('a command %s', (_, loseLease, lossExitCode) => {
  it.each([
    [SYNC, 'writeFiles'],
    ['containers rollout web --env A=1', 'createContainer'],
    ['containers rollout web --replicas 2', 'createContainer'],
    ['lb up web --publish 8081', 'startContainer'],
  ])('changes no container: %s', async (line, method) => {
    const { exitCode, stderr } = await start(line, method, loseLease);
    expect(changes, stderr).toEqual([]);
    expect(exitCode).not.toBe(0);
    expect(stderr).not.toContain('lb rm');
  });

  const failWithoutLease = (): never => {
    loseLease();
    throw new ZkdError('failure', 'the call has failed');
  };

  it.each([
    ['containers rollout web --env A=1', 'startContainer'],
    ['containers rollout web --replicas 2', 'startContainer'],
    ['lb up web --publish 8081', 'startContainer'],
  ])('reports the loss instead of a failure and its rollback: %s', async (line, method) => {
    expectLostLease(await start(`${line} --json`, method, failWithoutLease), lossExitCode);
    expect(changes).toEqual([]);
  });

  it('suggests a longer session timeout only if the session has expired', async () => {
    const { stderr } = await start('containers rollout web --env A=1', 'startContainer', failWithoutLease);
    expect(stderr.includes('If ZooKeeper stalls, raise --session-timeout')).toBe(loseLease === expireSessions);
  });

  it('reports the loss instead of a failed delivery and its rollback', async () => {
    expectLostLease(await start(`${SYNC} --exec reload --json`, 'attachExec', failWithoutLease), 9);
    expect(changes).toEqual([]);
  });

  it('leaves the drain of a restart to the next holder of the lease', async () => {
    expectLostLease(await start(`${SYNC} --restart --json`, 'writeFiles', loseLease), 9);
    expect(world.znodes.tree.paths.filter((path) => path.includes('/restarting-'))).toHaveLength(1);
  });
});

describe('a command that has lost its lease reports what it has left', () => {
  beforeEach(prepareRollouts);

  it.each([
    [
      STOP_FIRST,
      'stopContainer',
      ['"web-1" has exited', '"web-1.next" has not been started', 'No container of service "web" is running'],
    ],
    [
      'containers rollout web --env A=1',
      'startContainer',
      ['"web-1" is running\n', '"web-1.next" is running, but has not replaced "web-1" yet'],
    ],
    ['lb up web --publish 8081', 'startContainer', ['"zkd-lb-web" is running', 'its change may be incomplete']],
    [
      'lb up web --publish 8080 --image haproxy:new',
      'stopContainer',
      ['"zkd-lb-web" has exited', 'accepts no connections'],
    ],
    [
      `${SYNC} --restart`,
      'writeFiles',
      [
        '"web-1" is running, and zkd has started to drain it',
        `${FILE} does not have the new content, and zkd has not verified that the program works with it`,
      ],
    ],
  ])('%s, at %s', async (line, method, facts) => {
    const { stderr } = await start(line, method, expireSessions);
    for (const fact of facts) expect(stderr).toContain(fact);
  });

  it('and names a container that it has drained, but not stopped', async () => {
    world.znodes.onRequest = () => {
      if (world.znodes.tree.paths.some((path) => path.includes('/replaced-'))) removeLeases();
    };
    const { stderr } = await zkd(STOP_FIRST);
    expect(stderr).toContain('"web-1" is running, but zkd has started to drain it');
  });
});

describe('a command whose ZooKeeper does not respond', () => {
  beforeEach(prepareRollouts);

  /** Leaves the requests of the command unanswered for this long. Its session stays alive. */
  const stallFor = (ms: number) => (): void => {
    for (const session of sessions) world.znodes.disconnect(session);
    void sleep(ms).then(() => {
      for (const session of sessions) world.znodes.reconnect(session);
    });
  };
  const listRecords = (): string[] => world.znodes.tree.paths.filter((path) => path.startsWith('/docker/web/'));
  const listRunning = async (): Promise<string[]> => {
    const containers = await world.engine.listContainers({ 'zkd.service': 'web' });
    return containers.filter(({ state }) => state === 'running').map(({ name }) => name);
  };

  it.each([
    [STOP_FIRST, 'stopContainer'],
    [STOP_FIRST, 'startContainer'],
    ['containers rollout web --replicas 2', 'createContainer'],
    ['lb up web --publish 8080 --image haproxy:new', 'stopContainer'],
    [`${SYNC} --restart`, 'writeFiles'],
    [`${SYNC} --restart`, 'restartContainer'],
  ])('waits, and then finishes: %s, at %s', async (line, method) => {
    const { exitCode, stderr } = await start(line, method, stallFor(25_000));
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain('for ZooKeeper to confirm that zkd still holds its lock');
    expect(await listRunning()).toContain('web-1');
  });

  it('waits before a rollback, and then restores the old container', async () => {
    const { id } = world.engine.container('web-1');
    const failDuringStall = (): never => {
      stallFor(25_000)();
      throw new ZkdError('failure', 'the call has failed');
    };
    const { stderr } = await start(STOP_FIRST, 'startContainer', failDuringStall);
    expect(stderr).toContain('the call has failed');
    expect(await listRunning()).toEqual(['web-1']);
    expect(world.engine.container('web-1').id).toBe(id);
  });

  it('gives up after its timeout and the session timeout, and the same command finishes later', async () => {
    const line = `${STOP_FIRST} --timeout 20s`;
    const result = await start(`${line} --json`, 'stopContainer', stallFor(45_000));
    expectLostLease(result, 6);
    expect(result.stdout).toContain('no response within 30 s');
    expect(result.stdout).toContain('raise --session-timeout');
    expect(changes).toEqual([]);
    expireSessions();
    await succeed(line);
    expect(await listRunning()).toEqual(['web-1']);
  });

  it('releases its lease if ZooKeeper responds soon after it has given up', async () => {
    expectLostLease(await start(`${STOP_FIRST} --timeout 20s --json`, 'stopContainer', stallFor(35_000)), 6);
    expect(world.znodes.tree.paths.filter((path) => /^\/zkd\/rollouts\/.*\/turn-/.test(path))).toEqual([]);
  });

  it('stops waiting after SIGINT, and reports what it has left', async () => {
    const send = signalsFromNow();
    const interrupt = (): void => {
      stallFor(45_000)();
      void sleep(15_000).then(() => send('SIGINT'));
    };
    const { exitCode, stderr } = await start(STOP_FIRST, 'stopContainer', interrupt);
    expect(exitCode).toBe(130);
    expect(stderr).toContain('No container of service "web" is running');
  });

  it.each([
    [`${SYNC} --restart --health-timeout 20s`, 'restartContainer'],
    [`${STOP_FIRST} --timeout 20s`, 'startContainer'],
  ])('gives a container the time to register that the delay has used up: %s', async (line, method) => {
    const stallBeforeRegistration = (): void => {
      const agents = world.znodes.clients.filter(({ id }) => sessions.every((session) => session.id !== id));
      for (const agent of agents) world.znodes.disconnect(agent);
      if (method === 'restartContainer') for (const path of listRecords()) world.znodes.remove(path);
      void sleep(1500).then(stallFor(25_000));
      void sleep(30_000).then(() => {
        for (const agent of agents) world.znodes.reconnect(agent);
      });
    };
    const { exitCode, stderr } = await start(line, method, stallBeforeRegistration);
    expect(exitCode, stderr).toBe(0);
  });

  it('does not stop the old container if the new one has exited in the meantime', async () => {
    const stopped: string[] = [];
    const { id } = world.engine.container('web-1');
    const engine = interceptEngine(world.engine, ({ method, args }) => {
      if (method === 'stopContainer') stopped.push(String(args[0]));
    });
    world.znodes.onRequest = () => {
      if (!world.znodes.tree.paths.some((path) => path.includes('/replaced-'))) return;
      world.znodes.onRequest = () => undefined;
      void sleep(0).then(stallFor(25_000));
      void world.engine.killContainer('web-1.next', 'KILL');
    };
    const line = 'containers rollout web --env A=1';
    const { stderr } = await zkd(line, engine, { onSession: (session) => sessions.push(session) });
    expect(stderr).toContain('"web-1.next" has failed');
    expect(stopped).not.toContain(id);
    expect(await listRunning()).toEqual(['web-1']);
  });
});

it('a delivery that has lost its lease is completed by the next one', async () => {
  await start(SYNC, 'writeFiles', expireSessions);
  await succeed(SYNC, 'config status');
  expect(await readFile()).toBe('POOL=2\n');
});

it('a delivery does not write the content that it read before it got the lease', async () => {
  const overtake = async (session: ZooKeeperSession): Promise<void> => {
    const create = session.create.bind(session);
    vi.spyOn(session, 'create').mockImplementationOnce(async (...args) => {
      await succeed('config set shop/pool 3', SYNC);
      return create(...args);
    });
  };
  await zkd(SYNC, undefined, { onSession: (session) => void overtake(session) });
  expect(await readFile()).toBe('POOL=3\n');
});

it('config sync --watch does not undo a newer delivery while its own keys lag behind', async () => {
  const send = signalsFromNow();
  const watching = zkd(`${SYNC} --watch --settle 24h`);
  await expect.poll(readFile, { timeout: 30_000 }).toBe('POOL=2\n');
  await succeed('config set shop/pool 3', SYNC);
  await world.engine.restartContainer('web-1');
  await sleep(10_000);
  const content = await readFile();
  send('SIGINT');
  await watching;
  expect(content).toBe('POOL=3\n');
});

describe('an update of a balancer', () => {
  async function addServer(): Promise<void> {
    await world.serve('web', 'web-2');
    await succeed('lb sync');
  }

  it('by lb sync does not apply the instances of an expired session', async () => {
    await start('lb sync', 'exec', async () => {
      expireSessions();
      await addServer();
    });
    expect(world.servers()).toHaveLength(2);
  });

  it('by lb sync --watch reads the registry again after the machine has slept', async () => {
    const send = signalsFromNow();
    const watching = start('lb sync --watch', 'exec', async () => {
      for (const session of sessions) world.znodes.disconnect(session);
      await addServer();
      vi.setSystemTime(Date.now() + 60_000);
    });
    await expect.poll(() => changes.length, { timeout: 30_000 }).toBeGreaterThan(0);
    await sleep(1000);
    const servers = world.servers();
    send('SIGINT');
    expect((await watching).stdout).toBe('');
    expect(servers).toHaveLength(2);
  });
});
