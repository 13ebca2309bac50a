/** What `cp`, `import` and `mv` do about sequence counters, with and without flags. */
import { beforeEach, describe, expect, it } from 'vitest';
import { nextSequenceOf } from '../../../../src/zookeeper/sequence-numbers.js';
import type { RunResult } from '../../../support/run-command.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

let world: ZnodeWorld;

function useNumbers(parent: string, count: number): void {
  for (let number = 0; number < count; number += 1) {
    world.znodes.put(`${parent}/gone`);
    world.znodes.remove(`${parent}/gone`);
  }
}

beforeEach(() => {
  world = createZnodeWorld();
  useNumbers('/app/empty', 20);
  useNumbers('/app/queue', 9);
  world.znodes.put('/app/queue/job-0000000009');
});

const counterOf = (path: string): number =>
  nextSequenceOf(world.znodes.tree.stat(path) ?? { cversion: 0, numChildren: 0 });
const counters = (): number[] => [counterOf('/new/empty'), counterOf('/new/queue')];

async function transfer(command: string, ...flags: string[]): Promise<RunResult> {
  if (command !== 'import') return world.run(command, ['/app', '/new', ...flags]);
  const { stdout } = await world.run('export', ['/app']);
  return world.run('import', ['-', '/new', ...flags], { input: stdout });
}

describe.each(['cp', 'import', 'mv'])('znode %s', (command) => {
  it('keeps the counters of the parents that it creates, without a confirmation', async () => {
    expect(await transfer(command)).toMatchObject({ exitCode: 0 });
    expect(counters()).toEqual([20, 10]);
  });

  it('neither raises nor mentions a counter with --no-keep-counters', async () => {
    expect(await transfer(command, '--no-keep-counters')).toMatchObject({ exitCode: 0, stderr: '' });
    expect(counters()).toEqual([0, 1]);
  });

  it('only warns if a parent without sequential children stays too low', async () => {
    const { exitCode, stderr } = await transfer(command, '--counter-limit', '10');
    expect([exitCode, counters()]).toEqual([0, [0, 10]]);
    expect(stderr).toMatch(/Warning: .*\/empty/);
  });

  it('exits with 9 if a parent with sequential children stays too low, until the limit is sufficient', async () => {
    for (let run = 0; run < 2; run += 1)
      expect(await transfer(command, '--counter-limit', '5', '--yes')).toMatchObject({ exitCode: 9 });
    expect(counterOf('/app/queue')).toBe(10);
    expect(await transfer(command, '--keep-counters', '--yes')).toMatchObject({ exitCode: 0 });
    expect(counters()).toEqual([20, 10]);
  });
});

it('a copy does not raise the counter of an existing parent, and exits with 9 if it has sequential children', async () => {
  world.znodes.put('/new/queue');
  expect(await transfer('cp', '--quiet')).toMatchObject({ exitCode: 9 });
  expect(counters()).toEqual([20, 1]);
});

it.each(['cp', 'mv'])('znode %s puts a single job below another parent, whose counter stays', async (command) => {
  world.znodes.put('/failed');
  const { exitCode } = await world.run(command, ['/app/queue/job-0000000009', '/failed/job-0000000009']);
  expect([exitCode, counterOf('/failed')]).toEqual([0, 1]);
});

it('an import of a single job recreates its missing queue with the counter', async () => {
  const { stdout } = await world.run('export', ['/app/queue/job-0000000009']);
  world = createZnodeWorld();
  expect(await world.run('import', ['-'], { input: stdout })).toMatchObject({ exitCode: 0 });
  expect(counterOf('/app/queue')).toBe(10);
});

it('a move whose counters do not fit into one transaction needs a confirmation', async () => {
  useNumbers('/app/empty', 15_000);
  expect(await transfer('mv')).toMatchObject({ exitCode: 2 });
  expect((await transfer('mv', '--yes')).stdout).toContain('not atomic, because sequence counters');
  expect(counters()).toEqual([15_020, 10]);
});

it('a name that only looks sequential does not fail a copy', async () => {
  world.znodes.putAll(['/users/id-0000000500', '/new']);
  expect(await world.run('cp', ['/users', '/new'])).toMatchObject({ exitCode: 0 });
});
