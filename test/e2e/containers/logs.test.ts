/** Tests that each line of a log appears once, whole and in order, on Docker and on a podman outside UTC. */
import { execa } from 'execa';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { startPodman, type Podman } from '../../support/machines/podman.js';
import { startZkd, zkd } from '../../support/zkd.js';

const IMAGE = 'zkd/haproxy:2.6';
const NAME = `zkdtest-${process.pid}-logs`;
const LOGS = ['containers', 'logs', NAME, '--cluster', NAME, '--json'];
const WAIT = 'while :; do sleep 0.1; done';
const LONG_LINE = 'x'.repeat(40_000);
/** Puts the parts of a line into seconds that are not adjacent. */
const PAUSE_SECONDS = 2;
const PATIENT = { timeout: 30_000 };

interface Line {
  readonly time: string;
  readonly line: string;
}

const parse = (stdout: string): Line[] =>
  stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);

function testLogs(findEnv: () => Readonly<Record<string, string>>): void {
  const docker = async (...args: string[]): Promise<string> => (await execa('docker', args, { env: findEnv() })).stdout;
  const run = (script: string, ...flags: string[]): Promise<string> =>
    docker('run', '-d', '--name', NAME, '--network=none', '--user=0', '--entrypoint=sh', ...flags, IMAGE, '-c', script);
  const awaitLogged = (text: string) => expect.poll(() => docker('logs', NAME), PATIENT).toContain(text);
  /** Podman may ignore a start that directly follows the end of the log. */
  async function startAgain(): Promise<void> {
    await docker('wait', NAME);
    await docker('start', NAME);
  }
  const read = async (...flags: string[]): Promise<Line[]> =>
    parse(`${(await zkd([...LOGS, ...flags], { env: findEnv() })).stdout.trimEnd()}\n`);

  let follower: ReturnType<typeof startZkd> | undefined;
  /** Returns a function that waits for a line, and returns all lines until then. */
  function follow(...flags: string[]): (last: string) => Promise<string[]> {
    let stdout = '';
    follower = startZkd([...LOGS, '--follow', ...flags], { env: findEnv() });
    follower.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
    const lines = (): string[] => parse(stdout).map(({ line }) => line);
    return async (last) => {
      await expect.poll(lines, PATIENT).toContain(last);
      return lines();
    };
  }

  afterEach(async () => {
    follower?.kill();
    await follower;
    await docker('kill', NAME).catch(() => undefined);
    await docker('rm', '--force', NAME);
  });

  it('continues after a tail that shares its time with earlier lines, and keeps a growing line whole', async () => {
    await run(`trap "echo ' line'" HUP; seq 200; printf new; ${WAIT}`);
    await awaitLogged('200');
    const until = follow('--tail', '2');
    await until('200');
    await docker('kill', '--signal', 'HUP', NAME);
    expect(await until('new line')).toEqual(['199', '200', 'new line']);
  });

  it.each([[[]], [['--tty']]])('follows across a restart in the middle of a line, with %j', async (flags) => {
    const again = 'if [ -e /ran ]; then echo first; echo second; exit; fi; : >/ran';
    await run(`${again}; trap "printf saving; exit" HUP; echo started; ${WAIT}`, ...flags);
    const until = follow();
    await until('started');
    await docker('kill', '--signal', 'HUP', NAME);
    await until('saving');
    await startAgain();
    expect(await until('second')).toEqual(['started', 'saving', 'first', 'second']);
  });

  it('repeats nothing after a line that was written in two steps', async () => {
    await run(`trap "echo new" HUP; printf loading; sleep ${PAUSE_SECONDS}; printf ' done\\nready\\n'; ${WAIT}`);
    await awaitLogged('ready');
    const until = follow();
    await until('ready');
    await docker('kill', '--signal', 'HUP', NAME);
    expect(await until('new')).toEqual(['loading done', 'ready', 'new']);
  });

  it('repeats nothing after several restarts in the middle of a line', async () => {
    const count = 'echo >>/runs; n=$(wc -l </runs)';
    await run(`${count}; trap "exit" HUP; printf "run$n\\nhalf$n"; ${WAIT}`);
    const until = follow();
    for (const number of [1, 2, 3]) {
      if (number > 1) await startAgain();
      await until(`run${number}`);
      await docker('exec', NAME, 'sleep', String(PAUSE_SECONDS));
      await docker('kill', '--signal', 'HUP', NAME);
      await until(`half${number}`);
    }
    expect(await until('half3')).toEqual(['run1', 'half1', 'run2', 'half2', 'run3', 'half3']);
  });

  it("keeps a later time in a terminal's line, and separates all runs", async () => {
    const line = 'expires 2131-01-01T00:00:00.123456789Z for bob';
    await run(`echo "${line}"; printf saving`, '--tty');
    for (const command of ['wait', 'start', 'wait', 'start', 'wait']) await docker(command, NAME);
    const lines = (await read()).map((entry) => entry.line);
    // Podman does not record where a run ends.
    expect(lines.join('')).toBe(`${line}saving`.repeat(3));
    if (findEnv()['DOCKER_HOST'] === undefined) expect(lines).toEqual([line, 'saving', line, 'saving', line, 'saving']);
  });

  it.each([[[]], [['--tty']]])('prints a long line whole, with its time in UTC, with %j', async (flags) => {
    const startedAt = Date.now() - 1000;
    await run(`echo before; perl -e 'print "x" x ${LONG_LINE.length}, "\\n"'; echo after`, ...flags);
    await awaitLogged('after');
    const lines = await read('--tail', '2');
    expect(lines.map(({ line }) => line)).toEqual([LONG_LINE, 'after']);
    for (const { time } of lines) {
      expect(time).toMatch(/\.\d{9}Z$/);
      expect(Date.parse(time)).toBeGreaterThanOrEqual(startedAt);
      expect(Date.parse(time)).toBeLessThanOrEqual(Date.now());
    }
  });

  it('ends --follow with 9 if the log driver keeps no log', async () => {
    await run(WAIT, '--log-driver', 'none');
    const { exitCode, stderr } = await zkd([...LOGS, '--follow'], { env: findEnv() });
    expect(exitCode).toBe(9);
    expect(stderr).toContain(`Skipped ${NAME}`);
    expect(stderr).not.toContain('is running');
  });
}

describe('containers logs on Docker', () => testLogs(() => ({})));

describe('containers logs on podman', { tags: ['podman'] }, () => {
  let podman: Podman;
  beforeAll(async () => {
    podman = await startPodman([IMAGE]);
    return () => podman.close();
  });
  testLogs(() => podman.env);
});
