import { spawn } from 'node:child_process';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';
import { stepByStep, type RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useFakeHostPorts();

const PATH = '/locks/job';
const own = expect.stringMatching(/^\/locks\/job\/_c_[\da-f-]{36}-lock-\d{10}$/) as string;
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
  ] as const)('prints its node, and holds until %s, which is no error', async (name, code) => {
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
      stdout: own,
      stderr: '',
      sessionStates: ['closed'],
    });
    expect([seen, world.znodes.tree.stat(PATH)?.numChildren]).toEqual([[1], 0]);
  });

  it('prints a document with --json, and one at its end', async () => {
    const signal = signalsFromNow();
    const { stdout } = await hold(
      ['--json'],
      stepByStep(() => signal('SIGTERM')),
    );
    const session = expect.stringMatching(/^0x/) as string;
    expect(lines(stdout)).toEqual([
      {
        path: PATH,
        node: own,
        session,
        token: expect.stringMatching(/^\d+$/) as string,
        acquiredMs: expect.any(Number) as number,
      },
      { error: expect.objectContaining({ code: 'terminated', exitCode: 143 }) as object },
    ]);
  });

  it('ends with 8 where the lock is lost', async () => {
    const { exitCode, stderr } = await hold(
      [],
      stepByStep(() => world.znodes.remove(PATH)),
    );
    expect({ exitCode, stderr }).toEqual({
      exitCode: 8,
      stderr: `Error: "${PATH}" was lost: another client removed its znode\nTry:   zkd lock inspect ${PATH}\n`,
    });
  });

  it('lets go when a process has ended, which has to be there', async () => {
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

  it('does not wait for a process that has ended meanwhile', async () => {
    await enqueue(await world.client('worker-1'), PATH);
    const child = spawn('sleep', ['60']);
    const onOutput = () => void child.kill();
    expect(await hold(['--pid', String(child.pid)], { onOutput })).toMatchObject({ exitCode: 0, stdout: '' });
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
  });

  it('is 7 where it is held, 2 for a command or its flags', async () => {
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

  it('tells who holds, then each change, until it is interrupted', async () => {
    const { stdout, stderr, exitCode, holder } = await watched([]);
    expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 130 });
    expect(stdout.replaceAll(/^\S+Z/gm, 'TIME')).toBe(
      `TIME held by     worker-1  write, ${holder.id}\nTIME released by worker-1  write, ${holder.id}\n`,
    );
  });

  it('prints a document a line with --json', async () => {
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

  it('opens another session where its own expires, and tells what has changed', async () => {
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
    expect(stderr).toBe('The session has ended; opening a new one\nConnected again\n');
    expect(sessionStates).toEqual(['expired', 'closed']);
  });

  it('survives a signal in the middle of a line', async () => {
    const signal = signalsFromNow();
    await enqueue(await world.client('worker-1'), PATH);
    let isTold = false;
    const onWrite = () => {
      if (!isTold) signal('SIGINT');
      return (isTold = true);
    };
    expect(await world.run('lock:watch', [PATH], { onWrite })).toMatchObject({ exitCode: 130, stderr: '' });
  });

  it('waits for a path that is not there yet', async () => {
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
  /** As zkd writes it of itself. */
  const declare = (name: string): string =>
    JSON.stringify({ zkd: { host: 'ci', pid: 1, container: world.engine.container(name).id, job: null } });

  it('refuses where the holder may be alive, and names the flag that overrides', async () => {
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

  it('breaks what a container held that has ended', async () => {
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

  it('breaks any by order, with a warning', async () => {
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

  it('does not take the force from a variable', async () => {
    await enqueue(holder, PATH);
    expect((await world.run('lock:break', [PATH], { env: { ZKD_FORCE: '1' } })).exitCode).toBe(12);
    expect((await world.run('lock:break', ['/none'])).exitCode).toBe(3);
  });
});
