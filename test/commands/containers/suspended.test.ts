/** Commands that are suspended while another process takes their turn, and then continue with outdated knowledge. */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { interceptEngine, isReadOnlyCall } from '../../fakes/intercepted-engine.js';
import { runCommand, type RunResult } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { signalsFromNow } from '../../support/signals.js';
import { createBalancerWorld, type BalancerWorld } from '../../support/worlds/balancer-world.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { CONNECT } from '../../support/worlds/znode-world.js';
import { ZkdError } from '../../../src/errors.js';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';

// On a busy machine, loading the commands would take longer than the first hook may.
await Promise.all([
  import('../../../src/commands/config/sync.js'),
  import('../../../src/commands/containers/agent.js'),
  import('../../../src/commands/containers/rollout.js'),
  import('../../../src/commands/lb/up.js'),
]);

useFakeHostPorts();
useQuickTime();

const FILE = '/etc/app.env';
const SYNC = `config sync shop --service web --path ${FILE}`;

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
  const env = { ZKD_CONNECT: CONNECT, ZKD_NETWORK: 'app' };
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
  world.engine.addImage('web:1', { files: { '/etc/passwd': '' } });
  await succeed('containers run --service web --port 80 --network app web:1', 'containers agent --once');
  await succeed('config set shop/pool 1', SYNC, 'config set shop/pool 2', 'lb up web --publish 8080');
});

function expectLostLease({ stdout }: RunResult, exitCode: number): void {
  expect(JSON.parse(stdout)).toMatchObject({
    error: {
      exitCode,
      message: expect.stringContaining('its lease') as string,
      suggestions: [expect.stringContaining('run the same command again')],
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

  it('reports the loss instead of a failed delivery and its rollback', async () => {
    expectLostLease(await start(`${SYNC} --exec reload --json`, 'exec', failWithoutLease), 9);
    expect(changes).toEqual([]);
  });

  it('leaves the drain of a restart to the next holder of the lease', async () => {
    expectLostLease(await start(`${SYNC} --restart --json`, 'writeFiles', loseLease), 9);
    expect(world.znodes.tree.paths.filter((path) => path.includes('/restarting-'))).toHaveLength(1);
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
