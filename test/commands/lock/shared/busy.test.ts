/** Locks and elections whose holders leave between the list of the contenders and the read of their znodes. */
import { describe, expect, it } from 'vitest';
import { PATH, useFreeLock, world } from '../../../support/fixtures/free-lock.js';
import { stepByStep } from '../../../support/run-command.js';
import { signalsFromNow } from '../../../support/signals.js';
import { enqueue } from '../../../support/worlds/lock-world.js';

useFreeLock();

const WARNING = 'changes hands too quickly';
const warnings = [expect.stringContaining(WARNING)];
const numbered = (prefix: string) => (turn: number) => `${PATH}/${prefix}${String(turn).padStart(10, '0')}`;

/** Lets the next contender replace the holder whenever zkd is about to read that holder, at most `times` times. */
function handOver(nodeOf: (turn: number) => string, times = Infinity): void {
  let turn = 0;
  world.znodes.put(nodeOf(turn));
  world.znodes.onRequest = ({ path }) => {
    if (path !== nodeOf(turn) || turn === times) return;
    turn += 1;
    world.znodes.put(nodeOf(turn));
    world.znodes.remove(path);
  };
}

describe('a lock that keeps changing hands', () => {
  it.each([
    ['curator-mutex', 'mutex', numbered('lock-')],
    ['curator-read-write', 'read-write', numbered('__WRIT__')],
    ['curator-semaphore', 'semaphore', numbered('leases/lease-')],
    ['kazoo-lock', 'mutex', numbered(`${'a'.repeat(32)}__lock__`)],
    ['kazoo-semaphore', 'semaphore', numbered('a'.repeat(22))],
  ])('is held, with or without its path: %s', async (recipe, kind, nodeOf) => {
    if (recipe === 'kazoo-semaphore') await world.run('znode:set', [PATH, '1']);
    handOver(nodeOf);
    const lock = { path: PATH, recipe, kind, held: true, changing: true, holders: [], warnings };
    expect(await world.json('lock:inspect', [PATH, '--check'])).toMatchObject({ exitCode: 10, document: { lock } });
    expect(await world.json('lock:inspect', ['--check'])).toMatchObject({ exitCode: 10, document: { locks: [lock] } });
  });

  it('is held if only the waiters of a semaphore are left', async () => {
    world.znodes.put(`${PATH}/locks/lock-0000000000`);
    handOver(numbered('leases/lease-'));
    expect((await world.json('lock:inspect', [PATH])).document).toMatchObject({
      lock: { held: true, holders: [], waiters: [{ position: 1 }] },
    });
  });

  it('has an unknown holder and an unknown queue in the list', async () => {
    handOver(numbered('lock-'));
    expect((await world.run('lock:ls', [])).stdout).toMatch(/held +unknown +- +unknown +.*changes hands/);
  });

  it('is named in a warning of the graph, which has none of its waits', async () => {
    handOver(numbered('lock-'));
    const { stderr: graphMessages } = await world.run('lock:graph', []);
    expect(graphMessages).toContain(`"${PATH}" ${WARNING}`);
    expect(graphMessages).toContain('are unknown');
  });

  it('is named in a warning of a watch, which reports none of its holders', async () => {
    handOver(numbered('lock-'), 100);
    const signal = signalsFromNow();
    const steps = stepByStep(() => signal('SIGINT'));
    expect((await world.run('lock:watch', [PATH], steps)).stderr.split(WARNING)).toHaveLength(2);
  });

  it.each([
    [12, []],
    [4, ['--force']],
  ])('is not broken, and the command exits with %i for the flags %j', async (exitCode, flags) => {
    handOver(numbered('lock-'));
    expect(await world.run('lock:break', [PATH, ...flags])).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(WARNING) as string,
    });
  });
});

describe('a lock whose holder leaves while it is read', () => {
  it('has the holder that the next read finds', async () => {
    const nodeOf = numbered('lock-');
    handOver(nodeOf, 1);
    const { document } = await world.json('lock:inspect', [PATH]);
    expect(document).toMatchObject({ lock: { held: true, holders: [{ node: nodeOf(1) }] } });
    expect(document['lock']).not.toHaveProperty('changing');
  });

  it('is free if the next read finds no contender', async () => {
    const node = await enqueue(await world.client('worker-1'), PATH);
    world.znodes.onRequest = ({ path }) => {
      if (path === node) world.znodes.remove(node);
    };
    expect(await world.json('lock:inspect', [PATH, '--check'])).toMatchObject({
      exitCode: 0,
      document: { lock: { held: false, warnings: [] } },
    });
  });

  it('is not reported as free by a forced release, because the next waiter may have it', async () => {
    const node = await enqueue(await world.client('worker-1'), PATH);
    await enqueue(await world.client('worker-2'), PATH);
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'exists' && path === node) world.znodes.remove(node);
    };
    const { stderr } = await world.run('lock:break', [PATH, '--force']);
    expect(stderr).toContain('has already released');
    expect(stderr).not.toContain('Nobody holds');
  });
});

describe('an election that keeps changing hands', () => {
  it.each(['latch-', 'lock-'])('is listed with an unknown leader: %s', async (marker) => {
    handOver(numbered(marker));
    expect((await world.json('leader:ls', [])).document).toMatchObject({
      elections: [{ path: PATH, leader: null, changing: true, warnings }],
    });
    expect((await world.run('leader:ls', [])).stdout).not.toContain('nobody');
  });

  it.each([
    [0, 'leader:inspect', []],
    [3, 'leader:inspect', ['--output', 'name']],
    [3, 'leader:resign', []],
  ])('is not said to have no leader, and the exit code is %i: %s %j', async (code, id, flags) => {
    handOver(numbered('latch-'));
    const { exitCode, stdout, stderr } = await world.run(id, [PATH, ...flags]);
    expect(exitCode).toBe(code);
    expect(stdout + stderr).toContain(WARNING);
    expect(stdout + stderr).not.toContain('no leader');
  });
});
