/** Commands that walk a tree show their progress on a terminal. */
import { expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import type { RunOptions } from '../support/run-command.js';
import { linesOnScreen } from '../support/screen.js';
import { createLockWorld } from '../support/worlds/lock-world.js';

useFakeHostPorts();

/** Runs a command in a tree of two million znodes, whose server stalls at `/app/b` until the screen matches. */
async function runStalled(line: string, expected: RegExp, options: RunOptions = {}): Promise<string[]> {
  const world = await createLockWorld();
  world.znodes.putAll(['/app/a', '/app/b', '/app/c']);
  let written = '';
  let previous = { stdout: '', stderr: '' };
  let resume = (): void => undefined;
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const [id = '', ...argv] = line.split(' ');
  const { exitCode } = await world.run(id, argv, {
    tty: true,
    env: { CI: '', TERM: 'xterm', NO_COLOR: '' },
    answer: () => true,
    ...options,
    onSession(session) {
      const exists = session.exists.bind(session);
      vi.spyOn(session, 'countBelow').mockResolvedValue(1_999_999);
      vi.spyOn(session, 'exists').mockImplementation(async (path) => {
        if (path === '/app/b') await resumed;
        return exists(path);
      });
    },
    onOutput({ stdout, stderr }) {
      written += stderr.slice(previous.stderr.length) + stdout.slice(previous.stdout.length);
      previous = { stdout, stderr };
      if (expected.test(linesOnScreen(written).join('\n'))) resume();
    },
  });
  expect(exitCode).toBe(0);
  return linesOnScreen(written);
}

it('a search of the whole tree shows its size, and says how to narrow it', async () => {
  const screen = await runStalled('lock:inspect', /read \/ .* of 2000000 znodes/);
  expect(screen[0]).toMatch(/whole tree, which has 2000000 znodes.*zkd lock ls PATH/);
});

it('the progress does not stay among the results', async () => {
  const screen = await runStalled('znode:find /app', /read \/app .*2 znodes/);
  expect(screen).toEqual(['/app', '/app/a', '/app/b', '/app/c']);
});

it('the progress does not redraw the screen if another program may print the results', async () => {
  const screen = await runStalled('znode:find /app', /Reading \/app/, { isPiped: true });
  expect(screen).toEqual(['/app', '/app/a', 'Reading /app ...', '/app/b', '/app/c']);
});

it('a removal shows its progress while it counts', async () => {
  const screen = await runStalled('znode:rm /app --recursive', /read \/app .*2 znodes/);
  expect(screen).toEqual([expect.stringContaining('removed, 4 znodes')]);
});
