import { spawn } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { lines, PATH, useFreeLock, world } from '../../support/fixtures/free-lock.js';
import { enqueue } from '../../support/worlds/lock-world.js';
import { stepByStep, type RunOptions } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useFreeLock();

const ownNode = expect.stringMatching(/^\/locks\/job\/_c_[\da-f-]{36}-lock-\d{10}$/) as string;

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
      stderr: `Error: "${PATH}" was lost: another client removed its znode\nTry:   zkd lock inspect ${PATH} --connect ${world.connect}\n`,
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
