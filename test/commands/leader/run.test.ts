import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { isAlive, readOwnStartTime } from '../../../src/runtime/process/process-exit.js';
import type { Watchdog } from '../../../src/runtime/watchdog/watchdog-client.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';
import type { RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useFakeHostPorts();

const PATH = '/leaders/cron';
const ON_TARGET = '(on 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183)';
const number = expect.any(Number) as number;
const ownNode = expect.stringMatching(/^\/leaders\/cron\/_c_[\da-f-]{36}-latch-\d{10}$/) as string;

let world: LockWorld;
let folder: string;
let result: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-leader-run-'));
  result = join(folder, 'result.json');
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(async () => {
  world = await createLockWorld();
});

const run = (argv: readonly string[], options?: RunOptions) => world.run('leader:run', [PATH, ...argv], options);
const readResult = async () => JSON.parse(await readFile(result, 'utf8')) as unknown;

const THIS_PROCESS = { host: hostname(), pid: String(process.pid) };

describe('leader run', () => {
  it('runs one term with --once, between its hooks, and exits with the code of the command', async () => {
    const log = join(folder, 'log');
    const logLine = (label: string): string => `echo ${label} $ZKD_LOCK_PATH >>${log}`;
    const lines = ['--on-elected', logLine('elected'), '--on-lost', `${logLine('lost')}; exit 4`];
    const { exitCode, stdout, stderr } = await run([
      '--once',
      '--result',
      result,
      ...lines,
      '--',
      'sh',
      '-c',
      `${logLine('leads')}; exit 5`,
    ]);
    expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
    expect(stderr).toBe(`Elected as leader of "${PATH}": starting "sh" ${ON_TARGET}
No longer the leader of "${PATH}": "sh" exited with code 5
Warning: "${logLine('lost')}; exit 4" exited with code 4
`);
    expect(await readFile(log, 'utf8')).toBe(`elected ${PATH}\nleads ${PATH}\nlost ${PATH}\n`);
    const held = {
      path: PATH,
      node: ownNode,
      acquiredMs: number,
      heldMs: number,
      token: expect.stringMatching(/^\d+$/) as string,
    };
    expect(await readResult()).toEqual({ ...held, source: 'child', code: 5, reason: 'ended' });
  });

  it('prints nothing with --quiet', async () => {
    expect(await run(['--once', '--quiet', '--', 'true'])).toMatchObject({ exitCode: 0, stdout: '', stderr: '' });
  });

  it('stops the command when it is asked to resign', async () => {
    const started = world.watchdog.waitForMessage('started');
    const running = run(['--once', '--result', result, '--', 'sleep', '60']);
    await started;
    const [leading = ''] = world.znodes.tree.paths.filter((path) => path.startsWith(`${PATH}/`));
    world.znodes.put(leading, { data: '__REVOKE__' });
    const { exitCode, stderr } = await running;
    expect([exitCode, stderr]).toEqual([
      143,
      expect.stringContaining(`No longer the leader of "${PATH}": this candidate was asked to resign\n`),
    ]);
    expect(await readResult()).toMatchObject({ source: 'child', code: 143, reason: 'revoked' });
  });

  it('exits with 8 with --once if the leadership is lost', async () => {
    const started = world.watchdog.waitForMessage('started');
    const running = run(['--once', '--result', result, '--own-exit-base', '50', '--', 'sleep', '60']);
    await started;
    world.znodes.remove(PATH);
    const { exitCode, stderr } = await running;
    expect([exitCode, stderr.trimEnd().split('\n').at(-1)]).toEqual([
      58,
      "zkd: exit code 58 is zkd's own, not the command's",
    ]);
    expect(await readResult()).toMatchObject({
      source: 'zkd',
      code: 58,
      reason: 'lost',
      error: { code: 'lost', details: { reason: 'removed' } },
    });
  });

  it('starts no second term if the watchdog cannot confirm that all processes have ended', async () => {
    const watchdog: Watchdog = world.watchdog;
    watchdog.onFindings = (listener) => listener({ members: [], uncertainty: 'ps exited with code 1' });
    const started = world.watchdog.waitForMessage('started');
    const running = run(['--wait', '1s', '--', 'sleep', '60']);
    await started;
    const [leading = ''] = world.znodes.tree.paths.filter((path) => path.startsWith(`${PATH}/`));
    // If zkd rejoined the election, it would time out behind this candidate.
    await enqueue(await world.client('worker-1'), PATH, 'latch-');
    world.znodes.remove(leading);
    const { exitCode, stderr } = await running;
    expect(exitCode).toBe(8);
    expect(stderr).toContain('may still be running (ps exited with code 1)');
  });

  it('suggests leader inspect if another candidate leads for too long', async () => {
    const started = world.watchdog.waitForMessage('started');
    const leading = run(['--once', '--', 'sleep', '60']);
    await started;
    const { exitCode, stderr } = await run(['--wait=20ms', '--', 'true']);
    world.znodes.remove(PATH);
    await leading;
    expect(exitCode).toBe(7);
    expect(stderr).toContain(`Try:   zkd leader inspect ${PATH} --connect ${world.connect}\n`);
  });

  it('explains why the leadership was lost, and suggests leader inspect', async () => {
    const started = world.watchdog.waitForMessage('started');
    const running = run(['--once', '--session-timeout', '3s', '--', 'sleep', '60']);
    await started;
    world.watchdog.end();
    const { stderr } = await running;
    expect(stderr).toContain('the leadership was lost because the session was not confirmed in time\n');
    expect(stderr).toContain(`Try:   zkd leader inspect ${PATH} --connect ${world.connect}\n`);
  });

  it.each([
    ['a command', ['--', 'sleep', '60']],
    ['a container', ['--container', 'cron']],
  ])('kills what --on-elected has left running if the leadership of %s is lost', async (_, work) => {
    world.engine.addImage('cron:1');
    await world.engine.createContainer({ name: 'cron', image: 'cron:1', restart: 'no' });
    const file = join(folder, 'beat');
    const running = run(['--once', '--on-elected', `sleep 60 & echo $! >${file}`, ...work]);
    const guards = () => world.watchdog.messages.filter(({ kind }) => kind === 'guard').length;
    await expect.poll(guards, { timeout: 10_000 }).toBe(2);
    const pid = Number(await readFile(file, 'utf8'));
    expect(isAlive(pid)).toBe(true);
    world.znodes.remove(PATH);
    const { exitCode, stderr } = await running;
    expect([exitCode, isAlive(pid)]).toEqual([8, false]);
    expect(stderr).toContain(
      'Warning: Processes that --on-elected started are still running: zkd stops them if the leadership is lost',
    );
    expect(stderr).not.toContain('without the lock');
  });

  it('reports an interruption between two terms as such, and not as a loss', async () => {
    const signal = signalsFromNow();
    let isOver = false;
    const onOutput: RunOptions['onOutput'] = ({ stderr }) => {
      if (isOver || !stderr.includes('No longer the leader')) return;
      isOver = true;
      setTimeout(() => signal('SIGINT'), 50);
    };
    expect((await run(['--result', result, '--', 'true'], { onOutput })).exitCode).toBe(130);
    expect(await readResult()).toMatchObject({ source: 'zkd', code: 130, reason: 'interrupted' });
  });

  it('rejoins the election if a command exits after handling SIGHUP, and exits if SIGHUP kills the command', async () => {
    const signal = signalsFromNow();
    const log = join(folder, 'reloads');
    const lines = async () => (await readFile(log, 'utf8').catch(() => '')).split('\n').slice(0, -1);
    // The first term handles the reload and then exits for another reason; the second one does not handle SIGHUP.
    const first = `trap 'echo reload >>${log}; exec sleep 0.1' HUP; echo first >>${log}; while :; do sleep 0.02; done`;
    const script = `exec 2>/dev/null; if test -e ${log}; then echo second >>${log}; exec sleep 60; fi; ${first}`;
    const running = run(['--', 'sh', '-c', script]);
    await expect.poll(lines, { timeout: 10_000 }).toEqual(['first']);
    signal('SIGHUP');
    await expect.poll(lines, { timeout: 10_000 }).toEqual(['first', 'reload', 'second']);
    signal('SIGHUP');
    expect((await running).exitCode).toBe(129);
  });

  it('waits behind the current leader', async () => {
    world.znodes.put(PATH);
    await enqueue(await world.client('worker-1'), PATH, 'latch-', 'id-1');
    const { exitCode, document } = await world.json('leader:run', [PATH, '--no-wait', '--', 'true']);
    expect([exitCode, document]).toMatchObject([
      7,
      { error: { code: 'timeout', message: expect.stringContaining('held by "id-1"') as string } },
    ]);
  });
});

describe('leader run --container', () => {
  const create = async (restart: 'no' | 'unless-stopped' = 'no') => {
    world.engine.addImage('cron:1');
    await world.engine.createContainer({ name: 'cron', image: 'cron:1', restart });
  };

  it('starts the container that has the name at the time of the election', async () => {
    await create();
    world.znodes.put(PATH);
    const leader = await world.client('leader');
    await enqueue(leader, PATH, 'latch-');
    const running = run(['--once', '--container', 'cron']);
    await expect.poll(async () => (await leader.children(PATH)).children, { timeout: 10_000 }).toHaveLength(2);
    await world.engine.removeContainer('cron');
    await create();
    await leader.close();
    await expect.poll(() => world.engine.container('cron').state, { timeout: 10_000 }).toBe('running');
    world.engine.exit('cron', 0);
    expect((await running).exitCode).toBe(0);
  });

  it('starts the container, and exits with its code', async () => {
    await create();
    const running = run(['--once', '--container', 'cron']);
    await expect.poll(() => world.engine.container('cron').state, { timeout: 10_000 }).toBe('running');
    world.engine.exit('cron', 3);
    const { exitCode, stderr } = await running;
    expect([exitCode, stderr]).toEqual([
      3,
      `Elected as leader of "${PATH}": starting "cron" ${ON_TARGET}\nNo longer the leader of "${PATH}": "cron" exited with code 3\n`,
    ]);
  });

  it.each<[string, Record<string, string>, string]>([
    ['of this election, whose znode is gone', {}, 'exited'],
    ['whose zkd was in a container that is gone', { election: 'earlier', guard: 'gone' }, 'exited'],
    ['of the same path in another ensemble', { election: 'other' }, 'running'],
    ['of another path', { path: '/other', guard: 'gone' }, 'running'],
    ['that was started again since', { after: '2020-01-01T00:00:00.000Z' }, 'running'],
    ['whose znode exists', { node: PATH }, 'running'],
    ['whose zkd process still runs', { ...THIS_PROCESS, 'pid-start': readOwnStartTime() ?? '' }, 'running'],
    ['whose zkd process of an earlier release still runs', THIS_PROCESS, 'running'],
    ['whose process id has been reused', { ...THIS_PROCESS, 'pid-start': 'earlier' }, 'exited'],
    ['whose zkd still runs', { guard: 'left', 'guard-start': 'now' }, 'running'],
  ])('kills the container of an earlier term only if that term is over: a record %s', async (_, overrides, state) => {
    const { engine, znodes } = world;
    await create();
    await engine.startContainer(await engine.createContainer({ name: 'left', image: 'cron:1' }));
    engine.container('left').startedAt = 'now';
    znodes.put(PATH, {});
    const stat = await (await openFakeSession(znodes, { servers: [] })).exists(PATH);
    const term = { path: PATH, election: `${stat?.czxid} ${stat?.ctime}`, node: `${PATH}/gone`, container: 'left' };
    const labels = Object.entries({ ...term, ...overrides }).map(([key, value]) => [`zkd.term.${key}`, value] as const);
    await engine.createVolume('earlier', { 'zkd.term': '1', ...Object.fromEntries(labels) });
    const running = run(['--once', '--container', 'cron']);
    await expect.poll(() => engine.container('cron').state, { timeout: 10_000 }).toBe('running');
    expect(engine.container('left').state).toBe(state);
    engine.exit('cron', 0);
    await running;
    expect(await engine.listVolumes({ labels: { 'zkd.term.container': engine.container('cron').id } })).toEqual([]);
  });

  it('exits with the code of a container that is removed when it exits', async () => {
    await create();
    const running = run(['--once', '--container', 'cron']);
    await expect.poll(() => world.engine.container('cron').state, { timeout: 10_000 }).toBe('running');
    const { id } = world.engine.container('cron');
    world.engine.exit('cron', 3);
    void world.engine.removeContainer(id);
    expect((await running).exitCode).toBe(3);
  });

  it('gives the container its own stop timeout after a request to resign and after a signal', async () => {
    await create();
    const signal = signalsFromNow();
    const { id } = world.engine.container('cron');
    const argsOf = (name: string) =>
      world.engine.calls.filter(({ method, args }) => method === name && args[0] === id).map(({ args }) => args);
    const runs = (term: number) =>
      expect
        .poll(() => [argsOf('startContainer').length, world.engine.container('cron').state], { timeout: 10_000 })
        .toEqual([term, 'running']);
    const running = run(['--container', 'cron']);
    await runs(1);
    const [leading = ''] = world.znodes.tree.paths.filter((path) => path.startsWith(`${PATH}/`));
    world.znodes.put(leading, { data: '__REVOKE__' });
    await runs(2);
    signal('SIGTERM');
    expect((await running).exitCode).toBe(143);
    expect(argsOf('stopContainer')).toEqual([
      [id, undefined],
      [id, undefined],
    ]);
  });

  it('kills a container whose start got no response, and rejoins the election', async () => {
    await create();
    const signal = signalsFromNow();
    const start = world.engine.startContainer.bind(world.engine);
    const states: string[] = [];
    world.engine.startContainer = async (id) => {
      states.push(world.engine.container('cron').state);
      await start(id);
      if (states.length === 1) throw new ZkdError('engine-unavailable', 'The engine has hung up');
    };
    const running = run(['--container', 'cron']);
    await expect
      .poll(() => [states.length, world.engine.container('cron').state], { timeout: 10_000 })
      .toEqual([2, 'running']);
    signal('SIGTERM');
    const { stderr } = await running;
    expect(stderr).toContain('Error: Cannot run "cron": The engine has hung up\nNo longer the leader');
    expect(states).toEqual(['created', 'exited']);
  });

  it('runs --on-lost if the container cannot be started', async () => {
    await create();
    const log = join(folder, 'started');
    world.engine.failNext('startContainer', new ZkdError('conflict', 'Port 80 is taken'));
    expect((await run(['--container', 'cron', '--on-lost', `echo lost >>${log}`])).exitCode).toBe(4);
    expect(await readFile(log, 'utf8')).toBe('lost\n');
  });

  it('rejects a container that is missing, has a restart policy, or is already running', async () => {
    const failure = async () => {
      const { exitCode, stderr, document } = await world.json('leader:run', [
        PATH,
        '--container',
        'cron',
        '--session-timeout',
        '3s',
      ]);
      expect(stderr.includes('waiting until it stops')).toBe(exitCode === 4);
      return [exitCode, (document['error'] as { readonly message: string }).message];
    };
    expect(await failure()).toEqual([3, 'Container "cron" does not exist']);
    await create('unless-stopped');
    expect(await failure()).toEqual([12, expect.stringContaining('has the restart policy unless-stopped')]);
    await world.engine.removeContainer('cron', { force: true });
    await create();
    await world.engine.startContainer('cron');
    expect(await failure()).toEqual([
      4,
      expect.stringContaining('Container "cron" is running, but this candidate is not the leader'),
    ]);
  });

  it('requires either a command or a container', async () => {
    for (const [argv, message] of [
      [[], 'Nothing to run: '],
      [['--'], 'Nothing to run: '],
      [['--container', 'cron', '--', 'true'], '--container cannot be used with a command'],
    ] as const) {
      const { exitCode, stderr } = await run([...argv]);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message)]);
    }
    expect((await run(['--container', 'cron', '--on-suspend', 'USR1'])).exitCode).toBe(2);
  });
});
