/** Variables that were set for one ensemble, or for one topic, do not silently change another. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SHARED_WITHOUT_TOPIC } from '../../src/cli/input/shared-variables.js';
import { SHARED_VARIABLES } from '../../src/cli/input/topic-variables.js';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { interceptEngine } from '../fakes/intercepted-engine.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { runCommand, stepByStep } from '../support/run-command.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { signalsFromNow } from '../support/signals.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const LIVE = '127.0.0.1:2181';
const STAGING = '127.0.0.1:2281';

/** Two ensembles, of which `staging` is ephemeral. They share one tree, so tests look at the servers of the session. */
async function createTwoEnsembles() {
  const world = { ...createWorld(), znodes: new FakeZooKeeper() };
  await world.up({ name: 'live', explicitSettings: { size: 1, clientPort: 2181 } });
  await world.up({ name: 'staging', explicitSettings: { size: 1, clientPort: 2281, ephemeral: true } });
  world.znodes.put('/app', { data: 'old' });
  const run = (line: string, env: Record<string, string>, options = {}) => {
    const [topic, verb, ...argv] = line.split(' ');
    return runCommand(`${topic}:${verb}`, argv, world, { env, ...options });
  };
  return { ...world, run };
}

describe('a ZKD_CONNECT that points to another ensemble than ZKD_CLUSTER', () => {
  const env = { ZKD_CONNECT: LIVE, ZKD_CLUSTER: 'staging' };

  it.each([LIVE, 'localhost:2181', '0.0.0.0:2181', 'zkd-live-1:2181', `${LIVE}/app`, `${STAGING},${LIVE}`])(
    'prevents a change when written as %s',
    async (ZKD_CONNECT) => {
      const { run } = await createTwoEnsembles();
      const { exitCode, stderr, sessions } = await run('znode set /app new', { ...env, ZKD_CONNECT });
      expect({ exitCode, sessions }).toEqual({ exitCode: 2, sessions: [] });
      expect(stderr).toContain('ZKD_CONNECT points to ensemble "live", but ZKD_CLUSTER is "staging"');
    },
  );

  it('suggests nothing that would drop the chroot', async () => {
    const { run } = await createTwoEnsembles();
    const { stderr } = await run('znode rm /app', { ...env, ZKD_CONNECT: `${LIVE}/kafka` });
    expect(stderr).toMatch(/followed by the chroot \/kafka\n.*unset ZKD_CLUSTER\n$/);
  });

  it('prevents a copy to the second side', async () => {
    const { run } = await createTwoEnsembles();
    const sides = { ZKD_CONNECT: STAGING, ZKD_TO_CONNECT: LIVE, ZKD_TO_CLUSTER: 'staging' };
    const { exitCode, stderr } = await run('znode cp /app /copy', sides);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('ZKD_TO_CONNECT points to ensemble "live"')]);
  });

  it('causes a warning in a read-only command', async () => {
    const { run } = await createTwoEnsembles();
    const { exitCode, stdout, stderr } = await run('znode get /app', env);
    expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: 'old' });
    expect(stderr).toMatch(/^Warning: ZKD_CONNECT points to .* This command reads "live"\n$/);
  });

  it.each([
    ['--cluster staging', 2281],
    [`--connect ${LIVE}`, 2181],
  ])('is overridden by %s', async (flag, port) => {
    const { run } = await createTwoEnsembles();
    expect(await run(`znode set /app new ${flag}`, env)).toMatchObject({
      exitCode: 0,
      sessions: [{ servers: [{ port }] }],
    });
  });

  it('is ignored while that ensemble is stopped, because something else may use its port', async () => {
    const { run, engine } = await createTwoEnsembles();
    await engine.stopContainer('zkd-live-1', { timeoutMs: 0 });
    expect(await run('znode set /app new', env)).toMatchObject({ exitCode: 0 });
  });
});

describe('both variables keep working', () => {
  it.each([
    [STAGING, 'ensemble "staging"'],
    ['kafka.example:2181', 'kafka.example:2181'],
  ])('with ZKD_CONNECT=%s, which the dry run calls %s', async (ZKD_CONNECT, target) => {
    const { run } = await createTwoEnsembles();
    const { exitCode, stderr } = await run('znode rm /app --dry-run', { ZKD_CONNECT, ZKD_CLUSTER: 'staging' });
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: `Dry run on ${target}: nothing was changed.\n` });
  });

  it('with an engine that never responds', async () => {
    const world = createWorld();
    const engine = interceptEngine(world.engine, () => new Promise(() => undefined));
    const env = { ZKD_CONNECT: LIVE, ZKD_CLUSTER: 'staging' };
    expect(await runCommand('znode:create', ['/app'], { ...world, engine }, { env })).toMatchObject({ exitCode: 0 });
  });

  it('without an engine', async () => {
    const noEngine = new ZkdError('engine-unavailable', 'No engine');
    const env = { ZKD_CONNECT: LIVE, ZKD_CLUSTER: 'staging' };
    expect(await runCommand('znode:create', ['/app'], noEngine, { env })).toMatchObject({ exitCode: 0 });
  });
});

describe('ZKD_FILE', () => {
  let folder: string;
  const fileWith = async (content: string) => {
    await writeFile(join(folder, 'file'), content);
    return join(folder, 'file');
  };
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'zkd-shared-variables-'));
  });
  afterAll(() => rm(folder, { recursive: true }));

  it.each(['znode create /new', 'znode set /app', 'config set app/key'])(
    'with the settings of an ensemble is rejected by %s',
    async (line) => {
      const { run } = await createTwoEnsembles();
      const { exitCode, stderr, sessions } = await run(line, {
        ZKD_CONNECT: LIVE,
        ZKD_FILE: await fileWith('size: 1'),
      });
      expect({ exitCode, sessions }).toEqual({ exitCode: 2, sessions: [] });
      expect(stderr).toContain('set ZKD_CLUSTER_FILE instead');
    },
  );

  it.each(['color: blue', '{}', '{"name":"alice"}'])('with %s is written, and reported', async (content) => {
    const { run, znodes } = await createTwoEnsembles();
    const { stderr } = await run('znode set /app', { ZKD_CONNECT: LIVE, ZKD_FILE: await fileWith(content) });
    expect(znodes.text('/app')).toBe(content);
    expect(stderr).toMatch(/Using --file from ZKD_FILE=.*ZKD_ZNODE_FILE/);
  });

  it('is neither checked nor reported if an argument, the flag or the topic variable overrides it', async () => {
    const { run, znodes } = await createTwoEnsembles();
    const file = await fileWith('size: 1');
    const env = { ZKD_CONNECT: LIVE, ZKD_FILE: file };
    const results = [
      await run('znode create /a text', env),
      await run(`znode create /b --file ${file}`, env),
      await run('znode create /c', { ...env, ZKD_ZNODE_FILE: file }),
    ];
    expect(['/a', '/b', '/c'].map((path) => znodes.text(path))).toEqual(['text', 'size: 1', 'size: 1']);
    expect(results.map(({ stderr }) => stderr).join()).not.toContain('ZKD_FILE');
  });
});

describe('ZKD_EPHEMERAL', () => {
  it.each<Record<string, string>>([{ ZKD_CLUSTER: 'staging' }, { ZKD_CONNECT: STAGING }])(
    'is rejected by znode create on an ephemeral ensemble, selected by %j',
    async (target) => {
      const { run } = await createTwoEnsembles();
      const { exitCode, stderr, sessions } = await run('znode create /new', { ...target, ZKD_EPHEMERAL: 'true' });
      expect({ exitCode, sessions }).toEqual({ exitCode: 2, sessions: [] });
      expect(stderr).toContain('set ZKD_CLUSTER_EPHEMERAL instead');
    },
  );

  it.each<[Record<string, string>, boolean]>([
    [{ ZKD_CLUSTER: 'live', ZKD_EPHEMERAL: 'true' }, true],
    [{ ZKD_CLUSTER: 'staging', ZKD_ZNODE_EPHEMERAL: 'true' }, false],
  ])('with %j creates an ephemeral znode', async (env, isReported) => {
    const { run, znodes } = await createTwoEnsembles();
    const send = signalsFromNow();
    const interrupt = stepByStep(() => send('SIGINT'));
    const onOutput = (output: { stdout: string; stderr: string }) => output.stdout && interrupt.onOutput?.(output);
    const { exitCode, stdout, stderr } = await run('znode create /new', env, { onOutput });
    expect([exitCode, stdout, znodes.text('/new')]).toEqual([130, '/new\n', undefined]);
    expect(stderr.includes('Using --ephemeral from ZKD_EPHEMERAL=true')).toBe(isReported);
  });
});

describe('a variable that several topics read', () => {
  /** These select the target, or say how a command runs and reports. They mean the same to every topic. */
  const GENERAL =
    /^ZKD_(ADMIN_URL|AUTH_FILE|CLUSTER|CONNECT|CONTEXT|DOCKER_HOST|DRY_RUN|GRACE|NO_WAIT|ON_SUSPEND|ONCE|OUTPUT|OWN_EXIT_BASE|PULL|QUIET|RESULT|TLS_\w+|\w*TIMEOUT)$/;

  it('either means the same to every topic, or is reported when it takes effect', async () => {
    const topics = new Map<string, Set<string>>();
    for (const [id, command] of await loadCommands()) {
      for (const { env } of Object.values(flagsOf(command)))
        if (env) topics.set(env, (topics.get(env) ?? new Set<string>()).add(id.replace(/:.*/, '')));
    }
    const shared = [...topics].filter(([name, readers]) => readers.size > 1 && !GENERAL.test(name));
    expect(shared.map(([name]) => name).sort()).toEqual([...SHARED_VARIABLES, ...SHARED_WITHOUT_TOPIC].sort());
  });

  it('is reported by a changing command, but not by a read-only one', async () => {
    const { run } = await createTwoEnsembles();
    const env = { ZKD_CLUSTER: 'live', ZKD_MEMORY: '1g', ZKD_ROOT: '/keys' };
    expect((await run('cluster up --dry-run', env)).stderr).toContain('Using --memory from ZKD_MEMORY=1g');
    expect((await run('config set a/b c', env)).stderr).toContain('Using --root from ZKD_ROOT=/keys');
    expect((await run('config get a/b', env)).stderr).toBe('');
  });
});
