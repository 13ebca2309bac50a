import { describe, expect, it } from 'vitest';
import { lines, PATH, useFreeLock, world } from '../../support/fixtures/free-lock.js';
import { enqueue } from '../../support/worlds/lock-world.js';
import { stepByStep } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useFreeLock();

const time = expect.stringMatching(/^\d{4}-.*Z$/) as string;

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
