/** The flags that `lock run` shares with flock. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { lockWaitFlags } from '../../../src/cli/flags/sessions/hold.js';
import { parseLockWaitMs, resolveLockTimeout } from '../../../src/cli/flags/sessions/lock-timeout.js';
import { readInvocation } from '../../../src/cli/input/invocation.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';

useFakeHostPorts();

const PATH = '/locks/job';

let world: LockWorld;
let folder: string;
let file: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-flock-flags-'));
  file = join(folder, 'file');
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(async () => {
  world = await createLockWorld();
});

const run = (argv: readonly string[]) => world.run('lock:run', [PATH, ...argv]);

async function hold(marker?: string): Promise<void> {
  const holder = await world.client('worker-1');
  world.znodes.put(PATH);
  await enqueue(holder, PATH, marker, '10.0.0.1');
}

describe('--conflict-exit-code', () => {
  it.each(['-n -E 0', '-nE0', '--wait 20ms --timeout 5s --conflict-exit-code 0'])(
    'skips silently with %s, and records the skip in --result',
    async (flags) => {
      await hold();
      const skipped = await run([...flags.split(' '), '--result', file, 'false']);
      expect(skipped).toMatchObject({ exitCode: 0, stdout: '', stderr: '' });
      expect(JSON.parse(await readFile(file, 'utf8'))).toMatchObject({ source: 'zkd', code: 0, reason: 'timeout' });
    },
  );

  it.each(['--no-wait', '--wait=20ms'])('is not added to --own-exit-base with %s', async (flag) => {
    await hold();
    const { exitCode, stderr } = await run([flag, '-E', '75', '--own-exit-base', '100', '--', 'true']);
    expect(exitCode).toBe(75);
    expect(stderr).toMatch(/^zkd: .*\n$/m);
  });

  it.each(['--no-wait', '--wait=20ms'])('applies to a minimum hold with %s', async (flag) => {
    await run(['--at-least', '1m', '--', 'true']);
    expect(await run([flag, '-E', '0', '--', 'false'])).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it.each([
    ['order-lock-0000000000', '-n'],
    ['order-lock-0000000000', '--wait 20ms'],
    ['old__WRIT__0000000000', '-n --mode read'],
    ['leases/old-lease-0000000000', '-n --permits 1'],
  ])('does not apply to the persistent child %s with %s', async (name, flags) => {
    const client = await world.client('worker-1');
    const node = `${PATH}/${name}`;
    world.znodes.put(dirname(node));
    await client.create(node.slice(0, -10), Buffer.alloc(0), { mode: 'persistent-sequential' });
    const { exitCode, stderr } = await run([...flags.split(' '), '-E', '0', '--', 'true']);
    expect(exitCode).toBe(4);
    expect(stderr).toContain(`blocked by the persistent znode "${node}"`);
  });

  it('applies if the persistent child is removed during the wait', async () => {
    const client = await world.client('worker-0');
    world.znodes.put(PATH);
    const node = await client.create(`${PATH}/order-lock-`, Buffer.alloc(0), { mode: 'persistent-sequential' });
    await hold();
    // The waiter leaves the queue at the end of its wait.
    world.znodes.onRequest = ({ method }) => {
      if (method === 'delete') world.znodes.remove(node);
    };
    expect((await run(['-w', '0.1', '-E', '0', '--', 'false'])).exitCode).toBe(0);
  });

  it('does not apply to another recipe', async () => {
    await hold('__READ__');
    expect((await run(['-n', '-E', '0', '--', 'true'])).exitCode).toBe(4);
  });

  it('does not apply if ZooKeeper is unreachable at the end of the wait', async () => {
    await hold();
    const running = run(['--wait', '1s', '-E', '0', '--', 'true']);
    const findWatch = () => world.znodes.requests.find(({ method }) => method === 'watchNode');
    await expect.poll(findWatch).toBeDefined();
    world.znodes.disconnect({ id: findWatch()?.sessionId ?? '' });
    const { exitCode, stderr } = await running;
    expect(exitCode).toBe(7);
    expect(stderr).toContain('the wait timed out');
  });

  it('does not apply if the server looks connected, but does not respond after the wait', async () => {
    await hold();
    world.znodes.failNext('delete', 'timeout');
    expect((await run(['--wait', '20ms', '-E', '0', '--', 'true'])).exitCode).toBe(7);
  });

  it('does not apply to a command that exits with 7', async () => {
    expect((await run(['-n', '-E', '0', '-c', 'exit 7'])).exitCode).toBe(7);
  });

  it.each(['256', '-1', 'x'])('rejects %s', async (code) => {
    expect((await run([`--conflict-exit-code=${code}`, '--', 'true'])).exitCode).toBe(2);
  });
});

describe('--timeout', () => {
  it.each([
    '--timeout 20ms',
    '--timeout 0',
    '--timeout=.02',
    '--wait 2e-2',
    '-w +0.02',
    '-w.02',
    '--wait 20ms --timeout 1h',
  ])('ends the wait of "lock run" and "lock hold" as %s', async (flags) => {
    await hold();
    expect((await run([...flags.split(' '), '-E', '75', '--', 'true'])).exitCode).toBe(75);
    expect((await world.run('lock:hold', [PATH, ...flags.split(' ')])).exitCode).toBe(7);
  });

  it.each([
    ['0', { timeout: 10_000, wait: 0 }],
    ['1ms', { timeout: 10_000, wait: 1 }],
    ['30', { timeout: 30_000, wait: 30_000 }],
  ])('%s does not shorten the time to connect', async (value, expected) => {
    const invocation = await readInvocation(['--timeout', value], {
      command: 'lock run',
      flags: lockWaitFlags,
      env: {},
    });
    expect(resolveLockTimeout({ timeout: parseLockWaitMs(value, 'Timeout') }, invocation)).toMatchObject(expected);
  });

  it.each<Record<string, string>>([{ ZKD_LOCK_WAIT: '1h' }, { ZKD_NO_WAIT: '1' }])('overrides %j', async (env) => {
    await hold();
    const { exitCode, stderr } = await world.run('lock:run', [PATH, '--timeout', '20ms', '--', 'true'], { env });
    expect(exitCode).toBe(7);
    expect(stderr).toContain('the wait timed out');
  });

  it.each(['0', '5'])('accepts %s only as a flag', async (timeout) => {
    const { exitCode } = await world.run('lock:run', [PATH, '--', 'true'], { env: { ZKD_TIMEOUT: timeout } });
    expect(exitCode).toBe(2);
  });

  it.each([
    ['5', 5000],
    ['5.', 5000],
    [' +1E1', 10_000],
    ['010', 10_000],
    ['0x10', 16_000],
    ['0x.8p1', 1000],
    ['0.0', 0],
    ['0.0001', 1],
    ['1e9', 2 ** 31 - 1],
    ['1m', 60_000],
  ])('reads "%s" as %d ms', (input, expected) => {
    expect(parseLockWaitMs(input, 'Timeout')).toBe(expected);
  });

  it.each(['-1', '0x', '1,5', 'inf', '.'])('rejects "%s"', async (input) => {
    expect((await run([`--timeout=${input}`, '--', 'true'])).exitCode).toBe(2);
  });
});

describe('-o', () => {
  it.each([
    ['-o json -- true', 2],
    ['-o wide true', 127],
  ])('names --json in "%s"', async (words, exitCode) => {
    expect(await run(words.split(' '))).toMatchObject({
      exitCode,
      stderr: expect.stringContaining('--json') as string,
    });
  });
});

describe('--command', () => {
  it.each(['-c', '--command'])('runs a line of the shell as %s', async (flag) => {
    expect((await run([flag, 'test -n "$ZKD_LOCK_PATH" && exit 5'])).exitCode).toBe(5);
  });

  it('is not read from a mistyped flag', async () => {
    expect((await run(['-connect=zk1'])).exitCode).toBe(2);
  });

  it.each(['-- true', 'true'])('is rejected together with "%s"', async (words) => {
    const { exitCode, stderr } = await run(['-c', 'true', ...words.split(' ')]);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('--command cannot be used with another command');
  });
});

describe('a command without "--"', () => {
  it.each(['-c -E x', '-cE x', '-E0', '-nc', '--command x --conflict-exit-code=1'])('keeps its %s', async (words) => {
    const { exitCode } = await run(['sh', '-c', `echo "$*" >${file}`, 'sh', 'first', ...words.split(' ')]);
    expect(exitCode).toBe(0);
    expect(await readFile(file, 'utf8')).toBe(`first ${words}\n`);
  });
});
