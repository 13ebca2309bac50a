/** `config sync` for replicas with a health check, whose program crashes with the color "broken". */
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { waitUntil } from '../../../src/runtime/async/retry-until.js';
import { runCommand, type RunResult } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { signalsFromNow } from '../../support/signals.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { startAgent } from '../../support/worlds/registry-agent.js';
import { createRegistryWorld, type RegistryWorld } from '../../support/worlds/registry-world.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useQuickTime();

const PATH = '/app.env';
const NAMES = ['web-1', 'web-2', 'web-3'];
const SYNC = `sync shop --service web --path ${PATH}`;
const WARM_UP_MS = 3000;
/** Longer than any back-off, on the simulated clock. */
const LONG_MS = 70_000;

let world: RegistryWorld;
/** The containers that have started with the bad value. */
let poisoned: Set<string>;
/** The containers that crash with any value. */
let defective: Set<string>;

const config = (line: string): Promise<RunResult> => {
  const [verb, ...argv] = line.split(' ');
  const { engine, znodes } = world;
  return runCommand(`config:${verb}`, argv, { ...createWorld(), engine, znodes }, { env: { ZKD_CONNECT: CONNECT } });
};
const colorOf = (name: string) =>
  /COLOR=(\w+)/.exec(String(world.engine.container(name).files.get(PATH)?.content))?.[1];
const setColor = (data: string) => world.znodes.put('/config/shop/color', { data });
const pathsBelow = (folder: string) =>
  world.znodes.tree.paths.filter((path) => path.startsWith(`/zkd/config/${folder}/`));
const reboot = () => Promise.all(NAMES.map((name) => world.engine.restartContainer(name)));
const status = async (): Promise<unknown> => JSON.parse((await config('status --json')).stdout);

async function eventually(isMet: () => boolean): Promise<void> {
  expect(await waitUntil(isMet, { timeoutMs: LONG_MS, intervalMs: 100 }), String(isMet)).toBe(true);
}

async function addReplica(
  name: string,
  extraLabels = {},
  restart: 'no' | 'unless-stopped' = 'unless-stopped',
): Promise<void> {
  const labels = { 'zkd.service': 'web', 'zkd.port': '80', ...extraLabels };
  const spec = { name, image: 'web:1', network: 'app', labels, restart } as const;
  await world.engine.startContainer(await world.engine.createContainer(spec));
}

async function whileWatching(flags: string, work: () => Promise<unknown>): Promise<RunResult> {
  const send = signalsFromNow();
  const watching = config(`${SYNC} --watch ${flags}`);
  await work().finally(() => send('SIGTERM'));
  return watching;
}

beforeEach(async () => {
  world = await createRegistryWorld();
  const { engine } = world;
  poisoned = new Set();
  defective = new Set();
  engine.restartDelayMs = 5000;
  // A crash loop has to outlive the command that closes its engine.
  onTestFinished(engine.close.bind(engine));
  engine.close = async () => undefined;
  engine.onStart = (container) => {
    const { id, name, startedAt } = container;
    Object.assign(container, { health: 'starting', lastHealthCheck: null });
    if (colorOf(name) === 'hanging') return void poisoned.add(name);
    if (colorOf(name) === 'broken') poisoned.add(name);
    if (colorOf(name) === 'broken' || defective.has(name)) return engine.exit(id, 1);
    const check = setInterval(() => {
      if (container.startedAt !== startedAt || container.state !== 'running' || world.engine !== engine)
        clearInterval(check);
      else engine.setHealth(id, container.spec.labels?.['zkd.health'] ? 'unhealthy' : 'healthy');
    }, WARM_UP_MS);
  };
  startAgent(world);
  for (const name of NAMES) await addReplica(name);
  await eventually(() => world.znodes.tree.paths.filter((path) => path.startsWith('/docker/web/')).length === 3);
  setColor('blue');
  expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 0 });
});

describe('a bad value', () => {
  it('reaches only one replica if all are starting', async () => {
    setColor('broken');
    await reboot();
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    expect([[...poisoned], NAMES.map(colorOf)]).toEqual([['web-1'], ['blue', 'blue', 'blue']]);
  });

  it('spares the only healthy replica', async () => {
    setColor('broken');
    for (const name of ['web-2', 'web-3']) await world.engine.restartContainer(name);
    await config(`${SYNC} --restart`);
    expect([...poisoned]).toEqual(['web-2']);
  });

  it('is rolled back first where an interrupted delivery has left it', async () => {
    setColor('broken');
    const restart = world.engine.restartContainer.bind(world.engine);
    const send = signalsFromNow();
    world.engine.restartContainer = async (id) => {
      world.engine.restartContainer = restart;
      await restart(id);
      send('SIGTERM');
    };
    await config(`${SYNC} --restart`);
    expect(colorOf('web-1')).toBe('broken');
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    expect([[...poisoned], colorOf('web-1')]).toEqual([['web-1'], 'blue']);
  });

  it('stays in none of the replicas that crash for another reason', async () => {
    defective = new Set(NAMES);
    await reboot();
    setColor('broken');
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    expect([NAMES.map(colorOf), pathsBelow('rejections')]).toEqual([['blue', 'blue', 'blue'], []]);
  });
});

describe('a rejected value', () => {
  beforeEach(async () => {
    setColor('broken');
    await config(`${SYNC} --restart`);
    poisoned.clear();
  });

  it('is not tried after a reboot, and a new replica gets the last good file', async () => {
    await reboot();
    await world.engine.removeContainer('web-1', { force: true });
    await addReplica('web-4');
    const { stderr } = await whileWatching('--restart', () => sleep(LONG_MS));
    expect([[...poisoned], colorOf('web-4')]).toEqual([[], 'blue']);
    expect(stderr.match(/rejected by web-1/g)).toHaveLength(1);
  });

  it('shows in config status until it is corrected', async () => {
    const target = { inStep: false, rejected: { container: 'web-1' } };
    expect(await status()).toMatchObject({ targets: [target, target, target] });
    setColor('red');
    await config(`${SYNC} --restart`);
    expect([(await config('status')).exitCode, pathsBelow('rejections')]).toEqual([0, []]);
  });

  it('does not reach replicas that have all exited', async () => {
    for (const name of NAMES) await world.engine.stopContainer(name);
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    expect(NAMES.map(colorOf)).toEqual(['blue', 'blue', 'blue']);
  });

  it('of another user comes with the command that removes it', async () => {
    const [path = ''] = pathsBelow('rejections');
    world.znodes.remove(path);
    world.znodes.put(path, { acl: [{ scheme: 'digest', id: 'ops:hash', permissions: ['read'] }] });
    expect((await config(`${SYNC} --restart`)).stderr).toContain(`zkd znode rm ${path}`);
  });

  it('is read from version 1 of its format, and a newer version is refused', async () => {
    const [path = ''] = pathsBelow('rejections');
    const rejected =
      '{"version":"30ce4f628018","container":"web-9","kind":"unhealthy","cause":"its health check failed","at":"2026-01-01T00:00:00.000Z","restarts":0}';
    world.znodes.put(path, { data: `{"version":1,"rejected":${rejected}}` });
    expect(await status()).toHaveProperty('targets.0.rejected.container', 'web-9');
    world.znodes.put(path, { data: '{"version":2}' });
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 12 });
  });
});

it('a corrected value reaches replicas that all crash, even if the first has another defect', async () => {
  setColor('broken');
  await config(SYNC);
  defective.add('web-1');
  await reboot();
  setColor('red');
  await whileWatching('--restart', () => eventually(() => NAMES.every((name) => colorOf(name) === 'red')));
});

describe('replicas without a restart policy', () => {
  const states = () => NAMES.map((name) => world.engine.container(name).state);

  beforeEach(async () => {
    for (const name of NAMES) {
      await world.engine.removeContainer(name, { force: true });
      await addReplica(name, {}, 'no');
    }
    await eventually(() => NAMES.every((name) => world.engine.container(name).health === 'healthy'));
  });

  it('lose only one to bad first files, which the corrected value starts again', async () => {
    setColor('broken');
    await config(`${SYNC} --restart`);
    expect(await status()).toMatchObject({ targets: [{ container: 'web-1', rejected: {} }, {}, {}] });
    world.znodes.put('/config/shop/size', { data: '1' });
    expect(await config(`${SYNC} --restart`)).toMatchObject({ exitCode: 9 });
    setColor('red');
    await whileWatching('--restart', () => eventually(() => NAMES.every((name) => colorOf(name) === 'red')));
    expect([[...poisoned], states()]).toEqual([['web-1'], ['running', 'running', 'running']]);
  });

  it('run again after a crash during --exec, which is not repeated', async () => {
    await config(`${SYNC} --restart`);
    let crashes = 0;
    world.engine.onExec = ({ id, name }, { command }) => {
      if (!command.includes('reload') || colorOf(name) !== 'broken') return {};
      crashes += 1;
      world.engine.exit(id, 1);
      return { exitCode: 137 };
    };
    setColor('broken');
    await whileWatching('--exec reload', () => sleep(LONG_MS));
    expect([crashes, states()]).toEqual([1, ['running', 'running', 'running']]);
    expect(world.znodes.text(pathsBelow('rejections')[0] ?? '')).not.toContain('reload');
  });
});

it.each(['stops', 'restarts'])('a replica keeps no bad file if somebody %s it during its check', async (action) => {
  const { engine } = world;
  setColor('hanging');
  const syncing = config(`${SYNC} --restart --health-timeout 20s`);
  await eventually(() => poisoned.has('web-1'));
  await sleep(WARM_UP_MS);
  await engine.stopContainer('web-1');
  if (action === 'restarts') await engine.startContainer('web-1');
  expect(await syncing).toMatchObject({ exitCode: 9 });
  expect([NAMES.map(colorOf), poisoned.size]).toEqual([['blue', 'blue', 'blue'], action === 'stops' ? 2 : 1]);
});

it('a bad value does not undo a good one that only a defective replica has missed', async () => {
  await whileWatching('--restart', async () => {
    await sleep(WARM_UP_MS);
    defective.add('web-3');
    setColor('red');
    await eventually(() => pathsBelow('rejections').length > 0);
    setColor('broken');
    await sleep(LONG_MS);
  });
  expect(['web-1', 'web-2'].map(colorOf)).toEqual(['red', 'red']);
});

describe('config sync --watch', () => {
  it('retries a failed command with a back-off, and reports it once', async () => {
    const attempts: number[] = [];
    world.engine.onExec = (_, { command }) =>
      command.includes('reload') && attempts.push(Date.now()) < 5 ? { exitCode: 1 } : {};
    setColor('red');
    const { stdout } = await whileWatching('--exec reload', () => eventually(() => colorOf('web-3') === 'red'));
    expect(stdout.match(/failed/g)).toHaveLength(1);
    expect(Number(attempts[4]) - Number(attempts[3])).toBeGreaterThan(7000);
  });

  it('delivers to a new replica before it restarts the remaining ones', async () => {
    setColor('red');
    await whileWatching('--restart', async () => {
      await eventually(() => colorOf('web-1') === 'red');
      await addReplica('web-4');
      await eventually(() => colorOf('web-4') !== undefined);
      expect(['web-3', 'web-4'].map(colorOf)).toEqual(['blue', 'red']);
      await eventually(() => colorOf('web-3') === 'red');
    });
  });

  it('keeps a bad value from a replica that starts while another one tries it', async () => {
    setColor('hanging');
    await whileWatching('--restart --health-timeout 10s', async () => {
      await eventually(() => poisoned.has('web-1'));
      await addReplica('web-4');
      await eventually(() => colorOf('web-4') === 'blue');
    });
    expect([...poisoned]).toEqual(['web-1']);
  });

  it('prints a failure of several lines on one line', async () => {
    world.engine.restartContainer = () => Promise.reject(new Error('first\n  second'));
    setColor('red');
    const { stdout } = await whileWatching('--restart', () => sleep(5000));
    expect(stdout).toContain('first; second');
  });

  it('takes turns with a second process, so that a bad value reaches one replica', async () => {
    setColor('hanging');
    const watcher = await whileWatching('--restart --health-timeout 10s', async () => {
      await eventually(() => poisoned.has('web-1'));
      const { exitCode, stderr } = await config(`${SYNC} --restart --health-timeout 10s`);
      expect([exitCode, stderr]).toEqual([9, expect.stringContaining('Waiting for another delivery')]);
      await sleep(LONG_MS);
    });
    expect([watcher.exitCode, [...poisoned], NAMES.map(colorOf)]).toEqual([143, ['web-1'], ['blue', 'blue', 'blue']]);
    expect(pathsBelow('deliveries').filter((path) => path.includes('turn-'))).toEqual([]);
  });

  it('writes a file again that has disappeared', async () => {
    await whileWatching('--restart', async () => {
      await sleep(LONG_MS);
      world.engine.container('web-2').files.delete(PATH);
      await eventually(() => colorOf('web-2') === 'blue');
    });
  });
});

describe('a restart by config sync', () => {
  it("uses the container's own stop timeout", () => {
    const restarts = world.engine.calls.filter(({ method }) => method === 'restartContainer');
    expect(restarts.map(({ args }) => args[1])).toEqual([undefined, undefined, undefined]);
  });

  it('ignores a health check that the label turns off', async () => {
    await addReplica('web-4', { 'zkd.health': 'ignore' });
    expect(await config(`sync shop --target web-4:${PATH} --restart`)).toMatchObject({ exitCode: 0 });
  });

  it('is no crash for a command that waits for the container', async () => {
    const { engine } = world;
    engine.restartContainer = async (id) => {
      await engine.stopContainer(id);
      await sleep(5000);
      await engine.startContainer(id);
    };
    await addReplica('web-4');
    await whileWatching('--restart', async () => {
      await eventually(() => engine.container('web-4').state === 'exited');
      expect(await world.run('undrain', ['web-4'])).toMatchObject({ exitCode: 0 });
    });
  });
});

it('only a file from several prefixes has mergedSource in its record', async () => {
  const record = (): unknown => JSON.parse(world.znodes.text(pathsBelow('targets')[0] ?? '') ?? '');
  world.znodes.put('/config/shop,prod/color', { data: 'gold' });
  await config(SYNC.replace('shop', 'shop shop,prod'));
  expect(record()).toMatchObject({
    version: 3,
    mergedSource: { kind: 'keys', prefix: ['shop', 'shop,prod'], format: 'dotenv' },
  });
  expect(record()).not.toHaveProperty('source');
  expect([colorOf('web-1'), (await config('status')).exitCode]).toEqual(['gold', 0]);
  await config(SYNC);
  expect(record()).toMatchObject({ version: 3, source: { prefix: 'shop' }, applied: { format: 'dotenv' } });
  expect(record()).not.toHaveProperty('mergedSource');
});
