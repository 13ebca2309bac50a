/** A duration for `--wait` also covers an outage at the start of a command. */
import { beforeEach, describe, expect, it } from 'vitest';
import { connectWithin } from '../../src/cli/base/first-connection.js';
import { systemClock } from '../../src/runtime/async/retry-until.js';
import { sessionError } from '../../src/zookeeper/errors.js';
import { unreachableError } from '../../src/zookeeper/session/attempts.js';
import type { ServerProblem } from '../../src/zookeeper/session/probe-server.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import type { RunOptions, RunResult } from '../support/run-command.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { signalsFromNow } from '../support/signals.js';
import { createLockWorld, enqueue, type LockWorld } from '../support/worlds/lock-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const PATH = '/job';

function errorWith(...problems: ServerProblem[]): Error {
  const diagnoses = new Map(
    problems.map((problem, port) => [
      { host: 'zk', port },
      { problem, description: problem, serves: 'no' as const },
    ]),
  );
  return unreachableError({ servers: [...diagnoses.keys()] }, diagnoses);
}

describe('during an outage at its start', () => {
  let world: LockWorld;
  beforeEach(async () => {
    world = await createLockWorld();
    world.znodes.put(PATH);
  });

  /** Makes the next connections fail with these errors. */
  function failConnections(...errors: Error[]): void {
    const admit = world.znodes.admit.bind(world.znodes);
    world.znodes.admit = (...request) => {
      const error = errors.shift();
      if (error) throw error;
      return admit(...request);
    };
  }

  const runLock = (argv: readonly string[], options?: RunOptions): Promise<RunResult> =>
    world.run('lock:run', [PATH, ...argv, '--', 'true'], options);

  it.each([
    ['lock:run', ['--', 'true'], 'lock-', 'is held by "other"'],
    ['lock:hold', [], 'lock-', 'is held by "other"'],
    ['leader:run', ['--', 'true'], 'latch-', 'is held by "other"'],
    ['leader:resign', [], 'latch-', 'cannot be asked to resign'],
  ])('%s with --wait connects afterwards, and reports the cause once', async (id, child, marker, finding) => {
    await enqueue(await world.client('worker-1'), PATH, marker, 'other');
    failConnections(errorWith('refused', 'unresolved'), errorWith('silent'), errorWith('no-quorum'));
    const { stderr } = await world.run(id, [PATH, '--wait', '20s', ...child]);
    expect(stderr).toContain(finding);
    expect(stderr.match(/Cannot connect/g)).toHaveLength(1);
  });

  it.each([
    [6, 'never responds', 600_000],
    [7, 'responds late, and the lock is held', 20_000],
  ])('lock run exits with %i at the end of --wait if ZooKeeper %s', async (exitCode, _, outageMs) => {
    await enqueue(await world.client('worker-1'), PATH);
    const { znodes } = world;
    znodes.unreachable = 'No server responds';
    setTimeout(() => (znodes.unreachable = undefined), outageMs);
    const startedAt = performance.now();
    expect(await runLock(['--wait', '30s'])).toMatchObject({ exitCode });
    expect(performance.now() - startedAt).toBeGreaterThan(29_000);
    expect(performance.now() - startedAt).toBeLessThan(35_000);
  });

  it('lock run also retries with ZKD_LOCK_WAIT', async () => {
    failConnections(errorWith('no-quorum'));
    expect(await runLock([], { env: { ZKD_LOCK_WAIT: '5m' } })).toMatchObject({ exitCode: 0 });
  });

  it.each<[string[], Record<string, string>]>([
    [[], {}],
    [['--no-wait'], {}],
    [['--wait', '0'], {}],
    [['--wait', '5m', '--timeout', '10s'], {}],
    [['--wait', '5m'], { ZKD_TIMEOUT: '10s' }],
  ])('lock run does not retry with %j and %j', async (argv, env) => {
    failConnections(errorWith('no-quorum'));
    expect(await runLock(argv, { env })).toMatchObject({ exitCode: 6 });
  });

  it.each([
    ['rejected credentials', sessionError('auth-failed', { verb: 'open', path: '/' }), 11],
    ['a rejected certificate', errorWith('tls-failed', 'refused'), 6],
    ['an unknown host', errorWith('unresolved'), 6],
  ])('lock run with --wait does not retry after %s', async (_, error, exitCode) => {
    failConnections(error);
    expect(await runLock(['--wait', '5m'])).toMatchObject({ exitCode });
  });

  it('lock run with --wait does not wait for an ensemble that does not exist', async () => {
    const { exitCode, stderr } = await runLock(['--wait', '5m', '--cluster', 'absent']);
    expect(exitCode).toBe(3);
    expect(stderr).not.toContain('retrying');
  });

  it('lock run with --wait can be interrupted', async () => {
    const signal = signalsFromNow();
    world.znodes.unreachable = 'No server responds';
    const running = runLock(['--wait', '5m']);
    const timer = setTimeout(() => signal('SIGINT'), 10_000);
    const { exitCode } = await running;
    clearTimeout(timer);
    expect(exitCode).toBe(130);
  });
});

it.each([
  ['does not shorten the first attempt', 1000, 10],
  ['ends a later attempt', 14_000, 14],
])('the end of the wait %s to connect', async (_, waitMs, seconds) => {
  const error = errorWith('silent');
  const startedAt = performance.now();
  const wait = { waitMs, signal: new AbortController().signal, onOutage: () => undefined };
  const connecting = connectWithin(wait, async (signal) => {
    await systemClock.sleep(10_000, signal);
    throw error;
  });
  await expect(connecting).rejects.toBe(error);
  expect((performance.now() - startedAt) / 1000).toBeCloseTo(seconds, 0);
});
