import { spawn } from 'node:child_process';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';
import { stepByStep, type RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useFakeHostPorts();

const PATH = '/locks/job';
const ownNode = expect.stringMatching(/^\/locks\/job\/_c_[\da-f-]{36}-lock-\d{10}$/) as string;
const time = expect.stringMatching(/^\d{4}-.*Z$/) as string;

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
  world.znodes.put(PATH);
});

const lines = (text: string): unknown[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);

describe('lock hold', () => {
  const hold = (argv: readonly string[], options?: RunOptions) => world.run('lock:hold', [PATH, ...argv], options);

  it.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)('prints its node, and holds the lock until %s, without an error message', async (name, code) => {
    const signal = signalsFromNow();
    const seen: unknown[] = [];
    const { exitCode, stdout, stderr, sessionStates } = await hold(
      [],
      stepByStep(() => {
        seen.push(world.znodes.tree.stat(PATH)?.numChildren);
        signal(name);
      }),
    );
    expect({ exitCode, stdout: stdout.trimEnd(), stderr, sessionStates }).toEqual({
      exitCode: code,
      stdout: ownNode,
      stderr: '',
      sessionStates: ['closed'],
    });
    expect([seen, world.znodes.tree.stat(PATH)?.numChildren]).toEqual([[1], 0]);
  });

  it('prints a document at the start and one at the end with --json', async () => {
    const signal = signalsFromNow();
    const { stdout } = await hold(
      ['--json'],
      stepByStep(() => signal('SIGTERM')),
    );
    const session = expect.stringMatching(/^0x/) as string;
    expect(lines(stdout)).toEqual([
      {
        path: PATH,
        node: ownNode,
        session,
        token: expect.stringMatching(/^\d+$/) as string,
        acquiredMs: expect.any(Number) as number,
      },
      { error: expect.objectContaining({ code: 'terminated', exitCode: 143 }) as object },
    ]);
  });

  it('exits with 8 if the lock is lost', async () => {
    const { exitCode, stderr } = await hold(
      [],
      stepByStep(() => world.znodes.remove(PATH)),
    );
    expect({ exitCode, stderr }).toEqual({
      exitCode: 8,
      stderr: `Error: "${PATH}" was lost: another client removed its znode\nTry:   zkd lock inspect ${PATH}\n`,
    });
  });

  it('releases the lock when the process of --pid exits, and rejects a missing process', async () => {
    const child = spawn('sleep', ['60']);
    const variable = { env: { ZKD_PID: String(child.pid) } };
    expect(await hold([], { ...variable, ...stepByStep(() => child.kill()) })).toMatchObject({
      exitCode: 0,
      stderr: '',
    });
    expect(await hold([], variable)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('does not exist') as string,
    });
  });

  it('stops waiting for the lock if the process of --pid exits', async () => {
    await enqueue(await world.client('worker-1'), PATH);
    const child = spawn('sleep', ['60']);
    const onOutput = () => void child.kill();
    expect(await hold(['--pid', String(child.pid)], { onOutput })).toMatchObject({ exitCode: 0, stdout: '' });
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
  });

  it('exits with 7 if the lock is held, and with 2 for a command or --result', async () => {
    await enqueue(await world.client('worker-1'), PATH);
    expect(await hold(['--no-wait'])).toMatchObject({ exitCode: 7, stdout: '' });
    const command = await hold(['--', 'true']);
    expect(command).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('"zkd lock hold" does not run another command') as string,
    });
    expect(await hold(['--result', 'file'])).toMatchObject({ exitCode: 2 });
    for (const { stderr } of [command, await hold(['--no-wait'])]) expect(stderr).not.toContain('zkd: exit code');
  });
});

describe('lock watch', () => {
  const watched = async (argv: readonly string[]) => {
    const signal = signalsFromNow();
    const holder = await world.client('worker-1');
    const node = await enqueue(holder, PATH, '__WRIT__');
    const steps = stepByStep(
      () => world.znodes.remove(node),
      () => signal('SIGINT'),
    );
    return { node, holder, ...(await world.run('lock:watch', [PATH, ...argv], steps)) };
  };

  it('prints the holder, then each change, until it is interrupted', async () => {
    const { stdout, stderr, exitCode, holder } = await watched([]);
    expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 130 });
    expect(stdout.replaceAll(/^\S+Z/gm, 'TIME')).toBe(
      `TIME held by     worker-1  write, ${holder.id}\nTIME released by worker-1  write, ${holder.id}\n`,
    );
  });

  it('prints one document per line with --json', async () => {
    const { stdout, node, holder: session } = await watched(['--json']);
    const holder = expect.objectContaining({
      node,
      session: session.id,
      mode: 'write',
      position: 0,
      owner: expect.any(Object) as object,
    }) as object;
    expect(lines(stdout)).toEqual([
      { type: 'acquired', time, path: PATH, holder },
      { type: 'released', time, path: PATH, holder },
      { error: expect.objectContaining({ code: 'interrupted' }) as object },
    ]);
  });

  it('opens a new session if its own expires, and reports what has changed', async () => {
    const signal = signalsFromNow();
    const node = await enqueue(await world.client('worker-1'), PATH);
    const steps = stepByStep(
      () => {
        world.znodes.remove(node);
        world.znodes.expire({ id: world.znodes.requests.at(-1)?.sessionId ?? '' });
      },
      () => undefined,
      () => undefined,
      () => signal('SIGINT'),
    );
    const { stdout, stderr, exitCode, sessionStates } = await world.run('lock:watch', [PATH], steps);
    expect([exitCode, stdout.match(/held by|released by/g)]).toEqual([130, ['held by', 'released by']]);
    expect(stderr).toBe('The session has ended; opening a new one\nReconnected\n');
    expect(sessionStates).toEqual(['expired', 'closed']);
  });

  it('exits cleanly after a signal in the middle of a line', async () => {
    const signal = signalsFromNow();
    await enqueue(await world.client('worker-1'), PATH);
    let hasSignalled = false;
    const onWrite = () => {
      if (!hasSignalled) signal('SIGINT');
      hasSignalled = true;
      return true;
    };
    expect(await world.run('lock:watch', [PATH], { onWrite })).toMatchObject({ exitCode: 130, stderr: '' });
  });

  it('waits for a path that does not exist yet', async () => {
    const signal = signalsFromNow();
    const client = await world.client('worker-1');
    world.znodes.onRequest = ({ method, path }) => {
      if (method !== 'exists' || path !== '/new/leases') return;
      world.znodes.onRequest = () => undefined;
      world.znodes.put('/new');
      void enqueue(client, '/new');
    };
    const steps = stepByStep(
      () => undefined,
      () => signal('SIGINT'),
    );
    const { stdout, stderr } = await world.run('lock:watch', ['/new'], steps);
    expect(stderr).toBe('Watching "/new", which does not exist yet\n');
    expect(stdout).toMatch(/held by {5}worker-1/);
  });
});

describe('lock break', () => {
  let holder: ZooKeeperSession;
  beforeEach(async () => {
    holder = await world.client('worker-1');
  });
  /** Returns the data with which a zkd in this container describes itself. */
  const declare = (name: string): string =>
    JSON.stringify({ zkd: { host: 'ci', pid: 1, container: world.engine.container(name).id, job: null } });

  it('refuses if the holder may be alive, and suggests --force', async () => {
    const node = await enqueue(holder, PATH, 'lock-', declare('worker-1'));
    const { exitCode, document } = await world.json('lock:break', [PATH]);
    const why = expect.stringMatching(/^its session is connected, from /) as string;
    expect([exitCode, document]).toEqual([
      12,
      {
        error: {
          code: 'refused',
          message: expect.stringContaining(
            `"${PATH}" was not released, because its holder may still be alive: its session is connected`,
          ) as string,
          exitCode: 12,
          suggestions: [
            `zkd lock inspect ${PATH}`,
            expect.stringContaining(`zkd lock break ${PATH} --force --connect `),
          ],
          details: { flag: '--force', path: PATH, holders: [{ node, session: holder.id, why }] },
        },
      },
    ]);
    expect(world.znodes.tree.stat(node)).not.toBeNull();
  });

  it('breaks the lock of a container that has exited', async () => {
    const node = await enqueue(holder, PATH, 'lock-', declare('worker-1'));
    await world.engine.stopContainer('worker-1', { timeoutMs: 0 });
    world.znodes.disconnect(holder);
    const { exitCode, stdout, stderr } = await world.run('lock:break', [PATH]);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: `next: zkd lock inspect ${PATH}\n` });
    expect(stdout.startsWith(`Released ${node}, held by ci pid 1, disconnected, expires within `)).toBe(true);
    expect((await world.json('lock:break', [PATH])).document).toEqual({
      path: PATH,
      broken: false,
      holders: [],
      dryRun: false,
    });
    expect((await world.run('lock:break', [PATH])).stderr).toBe(
      `Nobody holds "${PATH}" (on 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183)\nnext: zkd lock inspect ${PATH}\n`,
    );
  });

  it('breaks any lock with --force, and prints a warning', async () => {
    const node = await enqueue(holder, PATH);
    const { exitCode, stderr, document } = await world.json('lock:break', [PATH, '--force']);
    expect([exitCode, document]).toMatchObject([
      0,
      { path: PATH, broken: true, holders: [{ node, owner: { certainty: 'exact' } }] },
    ]);
    expect(stderr).toContain('Warning: The old holder may still be alive');
  });

  it('makes the same checks in a dry run, and removes nothing', async () => {
    const node = await enqueue(holder, PATH);
    expect((await world.run('lock:break', [PATH, '--dry-run'])).exitCode).toBe(12);
    const { exitCode, stdout } = await world.run('lock:break', [PATH, '--force', '--dry-run']);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`Would release ${node}, held by worker-1`);
    expect(world.znodes.tree.stat(node)).not.toBeNull();
  });

  it('ignores ZKD_FORCE', async () => {
    await enqueue(holder, PATH);
    expect((await world.run('lock:break', [PATH], { env: { ZKD_FORCE: '1' } })).exitCode).toBe(12);
    expect((await world.run('lock:break', ['/none'])).exitCode).toBe(3);
  });
});
