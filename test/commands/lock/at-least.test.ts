/** `lock run --at-least`: a job that several hosts start at the same time runs once. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createLockWorld, type LockWorld } from '../../support/worlds/lock-world.js';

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
const later = (ms: number) => void vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + ms });

describe('a lock that is held at least so long', () => {
  it('is not had by others after the command has ended, and is had after that time', async () => {
    expect(await run('--at-least', '1m', '--', 'sh', '-c', 'exit 3')).toBe(3);
    expect(await run('--at-least', '1m', '--', 'true')).toBe(7);
    const { exitCode, document } = await world.json('lock:run', [PATH, '--wait', '10ms', '--', 'true']);
    expect([exitCode, document]).toMatchObject([
      7,
      { error: { code: 'timeout', details: { reason: 'held', holder: NODE, until: ISO } } },
    ]);
    expect((await world.run('lock:hold', [PATH, '--no-wait'])).exitCode).toBe(7);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
    later(61_000);
    expect(await run('--', 'true')).toBe(0);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 0 });
  });

  it('stays held where the session of the holder ends', async () => {
    const started = world.watchdog.waitForMessage('started');
    const running = run('--at-least', '1m', '--', 'sleep', '60');
    await started;
    world.znodes.expire({ id: world.znodes.requests.at(-1)?.sessionId ?? '' });
    expect([await running, await run('--', 'true')]).toEqual([8, 7]);
  });

  it.each([
    ['took longer', '1ms', ['sleep', '0.05'], 0],
    ['could not be started', '1m', ['/no/such/command'], 127],
  ])('is free at once where the command %s', async (_, atLeast, command, code) => {
    expect(await run('--at-least', atLeast, '--', ...command)).toBe(code);
    expect(world.znodes.tree.stat(NODE)).toBeNull();
  });

  it('is known as it was first stored', async () => {
    world.znodes.put(NODE, {
      data: '{"zkd":{"host":"vm","pid":7,"container":null,"job":null,"atLeastMs":60000,"version":1}}',
    });
    expect(await run('--', 'true')).toBe(7);
  });

  it('is left alone where a newer zkd has written how long', async () => {
    world.znodes.put(NODE, { data: '{"zkd":{"atLeastMs":1,"version":2}}' });
    expect(await run('--', 'true')).toBe(12);
    expect(world.znodes.tree.stat(PATH)).toMatchObject({ numChildren: 1 });
  });

  it.each([
    ['--permits', '2'],
    ['--mode', 'read'],
  ])('is a mutex: %s %s is 2', async (...argv) => {
    expect(await run('--at-least', '1m', ...argv, '--', 'true')).toBe(2);
  });
});

describe('others see it', () => {
  beforeEach(async () => {
    expect(await run('--at-least', '1m', '--', 'true')).toBe(0);
  });

  const minimumHold = {
    node: NODE,
    since: ISO,
    until: ISO,
    declared: expect.objectContaining({ pid: process.pid }) as object,
  };

  it('with "inspect" and "ls", as long as it lasts', async () => {
    const held = { path: PATH, recipe: 'curator-mutex', held: true, holders: [], waiters: [], minimumHold };
    const inspected = await world.json('lock:inspect', [PATH, '--check']);
    expect([inspected.exitCode, inspected.document]).toMatchObject([10, { lock: held }]);
    expect((await world.json('lock:ls', [])).document).toMatchObject({ locks: [held] });
    expect((await world.run('lock:inspect', [PATH])).stdout).toMatch(
      /^\/jobs\/report {2}curator-mutex, held, 0 of 1|Held until/,
    );
    later(61_000);
    expect((await world.json('lock:inspect', [PATH, '--check'])).exitCode).toBe(0);
    expect((await world.json('lock:ls', [])).document).toEqual({ locks: [] });
  });

  it('and end it with "break --force" only', async () => {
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
