/** `lock run --at-least`: a job that several hosts start at the same time runs once. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createLockWorld, enqueue, type LockWorld } from '../../support/worlds/lock-world.js';

useFakeHostPorts();

const PATH = '/jobs/report';
const NODE = `${PATH}/zkd-hold-2147483647`;
const ISO = expect.stringMatching(/^\d{4}-.*Z$/) as string;

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
});
afterEach(() => void vi.useRealTimers());

const run = async (...argv: string[]) => (await world.run('lock:run', [PATH, '--no-wait', ...argv])).exitCode;
const advanceClock = (ms: number) => void vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + ms });

describe('a lock with a minimum hold', () => {
  it('stays held after the command has exited, and is free after that time', async () => {
    expect(await run('--at-least', '1m', '--', 'sh', '-c', 'exit 3')).toBe(3);
    expect(await run('--at-least', '1m', '--', 'true')).toBe(7);
    const { exitCode, document } = await world.json('lock:run', [PATH, '--wait', '10ms', '--', 'true']);
    expect([exitCode, document]).toMatchObject([
      7,
      { error: { code: 'timeout', details: { reason: 'held', holder: NODE, until: ISO } } },
    ]);
    expect((await world.run('lock:hold', [PATH, '--no-wait'])).exitCode).toBe(7);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
    advanceClock(61_000);
    expect(await run('--', 'true')).toBe(0);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 0 });
  });

  it('stays held if the session of the holder expires', async () => {
    const started = world.watchdog.waitForMessage('started');
    const running = run('--at-least', '1m', '--', 'sleep', '60');
    await started;
    expect((await world.json('lock:inspect', [PATH])).document).toMatchObject({ lock: { holders: [{}], waiters: [] } });
    const holder = world.znodes.requests.find(({ method }) => method === 'watchNode');
    world.znodes.expire({ id: holder?.sessionId ?? '' });
    expect([await running, await run('--', 'true')]).toEqual([8, 7]);
  });

  it.each([
    ['took longer', '1ms', ['sleep', '0.05'], 0],
    ['could not be started', '1m', ['/no/such/command'], 127],
  ])('is free at once if the command %s', async (_, atLeast, command, code) => {
    expect(await run('--at-least', atLeast, '--', ...command)).toBe(code);
    expect(world.znodes.tree.stat(NODE)).toBeNull();
  });

  it('is recognized in the first stored format', async () => {
    world.znodes.put(NODE, {
      data: '{"zkd":{"host":"vm","pid":7,"container":null,"job":null,"atLeastMs":60000,"version":1}}',
    });
    expect(await run('--', 'true')).toBe(7);
  });

  it('is not removed if a newer zkd wrote it', async () => {
    world.znodes.put(NODE, { data: '{"zkd":{"atLeastMs":1,"version":3}}' });
    expect(await run('--', 'true')).toBe(12);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
  });

  it.each([
    ['--permits', '2'],
    ['--mode', 'read'],
  ])('must be a mutex: %s %s exits with 2', async (...argv) => {
    expect(await run('--at-least', '1m', ...argv, '--', 'true')).toBe(2);
  });
});

describe('a minimum hold', () => {
  beforeEach(async () => {
    expect(await run('--at-least', '1m', '--', 'true')).toBe(0);
  });

  const minimumHold = {
    node: NODE,
    since: ISO,
    until: ISO,
    declared: expect.objectContaining({ pid: process.pid }) as object,
  };

  it('is shown by "inspect" and "ls" until it expires', async () => {
    const held = { path: PATH, recipe: 'curator-mutex', held: true, holders: [], waiters: [], minimumHold };
    const inspected = await world.json('lock:inspect', [PATH, '--check']);
    expect([inspected.exitCode, inspected.document]).toMatchObject([10, { lock: held }]);
    expect((await world.json('lock:ls', [])).document).toMatchObject({ locks: [held] });
    expect((await world.run('lock:inspect', [PATH])).stdout).toMatch(/^\/jobs\/report {2}held, 0 of 1|Held until/);
    advanceClock(61_000);
    expect((await world.json('lock:inspect', [PATH, '--check'])).exitCode).toBe(0);
    expect((await world.json('lock:ls', [])).document).toEqual({ locks: [] });
  });

  it('makes the first zkd client in the queue a waiter, which "break" leaves alone', async () => {
    const data = '{"zkd":{"host":"vm","pid":7,"version":1}}';
    const first = await enqueue(await world.client('worker-1'), PATH, 'lock-', data);
    const second = await enqueue(await world.client('worker-2'), PATH, 'lock-', data);
    const waiters = [
      { node: first, position: 1, waitsFor: [NODE] },
      { node: second, position: 2, waitsFor: [first] },
    ];
    expect((await world.json('lock:inspect', [PATH])).document).toMatchObject({ lock: { holders: [], waiters } });
    expect((await world.run('lock:inspect', [PATH])).stdout).toContain('waits for the minimum hold');
    expect((await world.run('lock:graph', [])).stdout).toContain(`waits for the minimum hold at ${PATH}`);
    expect((await world.run('lock:run', [PATH, '-n', '--', 'true'])).stderr).toContain('held by --at-least');
    expect((await world.run('lock:wait', [PATH, '--timeout', '50ms'])).stderr).toContain('because of --at-least');
    await world.run('lock:break', [PATH, '--force']);
    expect((await world.json('lock:inspect', [PATH])).document).toMatchObject({ lock: { holders: [{ node: first }] } });
  });

  it('does not hide a holder that ignores it', async () => {
    const node = await enqueue(await world.client('curator'), PATH, 'lock-', '10.0.0.1');
    expect((await world.json('lock:inspect', [PATH])).document).toMatchObject({ lock: { holders: [{ node }] } });
  });

  it('is removed by "break" only with --force', async () => {
    const refused = await world.json('lock:break', [PATH]);
    expect([refused.exitCode, refused.document]).toMatchObject([
      12,
      { error: { details: { flag: '--force', path: PATH, until: ISO } } },
    ]);
    expect((await world.json('lock:break', [PATH, '--force'])).document).toEqual({
      path: PATH,
      broken: true,
      holders: [],
      minimumHold,
      dryRun: false,
    });
    expect(await run('--', 'true')).toBe(0);
  });
});
