/** Variables that were set for one ensemble do not silently change another. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../fakes/fake-session.js';
import { interceptEngine } from '../fakes/intercepted-engine.js';
import { runCommand } from '../support/run-command.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createWorld } from '../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const LIVE = '127.0.0.1:2181';
const STAGING = '127.0.0.1:2281';

/** Two ensembles. They share one tree, so tests look at the servers of the session. */
async function createTwoEnsembles() {
  const world = { ...createWorld(), znodes: new FakeZooKeeper() };
  await world.up({ name: 'live', explicitSettings: { size: 1, clientPort: 2181 } });
  await world.up({ name: 'staging', explicitSettings: { size: 1, clientPort: 2281 } });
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

  it('prevents a read', async () => {
    const { run } = await createTwoEnsembles();
    expect(await run('znode get /app', env)).toMatchObject({ exitCode: 2, stdout: '', sessions: [] });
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

  it('is also noticed while that ensemble is stopped', async () => {
    const { run, engine } = await createTwoEnsembles();
    await engine.stopContainer('zkd-live-1', { timeoutMs: 0 });
    expect(await run('znode get /app', env)).toMatchObject({ exitCode: 2 });
  });

  it('is used if another server responds at the port of that stopped ensemble', async () => {
    const { run, engine } = await createTwoEnsembles();
    await engine.stopContainer('zkd-live-1', { timeoutMs: 0 });
    const queryServer = async () => 'Mode: standalone';
    expect(await run('znode set /app new', env, { queryServer })).toMatchObject({ exitCode: 0 });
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
