import { beforeEach, describe, expect, it } from 'vitest';
import { useSmallTree, world } from '../../../support/fixtures/small-tree.js';

useSmallTree();

describe('a tree that is larger than the read-ahead', () => {
  beforeEach(() => world.znodes.putAll(Array.from({ length: 1500 }, (_, number) => `/large/${number}`)));

  it.each([
    ['ls', ['/large', '-R'], 1500],
    ['diff', ['/app', '/large'], 1505],
  ] as const)(
    'is not read completely before %s prints its first line, or after stdout is closed',
    async (id, argv, lines) => {
      const read = () => new Set(world.znodes.requests.map(({ path }) => path)).size;
      let atFirst = 0;
      const complete = await world.run(id, argv, { onWrite: () => (atFirst ||= read()) > 0 });
      expect(complete.stdout.trimEnd().split('\n')).toHaveLength(lines);
      expect(atFirst).toBeLessThan(800);
      world.znodes.requests.length = 0;
      const { stdout } = await world.run(id, argv, { readerLeavesAfter: 1 });
      expect(stdout.trimEnd().split('\n')).toHaveLength(1);
      expect(read()).toBeLessThan(800);
    },
  );
});

describe('large znodes and subtrees', () => {
  it.each([
    [['--min-size', '5'], '/app/jobs/a\n'],
    [['--min-size', '1', '--max-size', '1'], '/app/jobs/b\n'],
    [['--min-children', '3'], '/app/jobs\n'],
    [['--min-children', '1', '--max-children', '2'], '/app\n'],
  ])('are found by %j', async (flags, stdout) => {
    expect(await world.run('find', ['/app', ...flags])).toMatchObject({ exitCode: 0, stdout });
  });

  it('are counted by the server if there are few subtrees, and by a walk otherwise', async () => {
    const largest = async () => ((await world.json('du', ['/app', '--count'])).document['entries'] as unknown[])[0];
    expect(await largest()).toEqual({ path: '/app/jobs', nodes: 4, bytes: -1, ephemerals: -1 });
    for (let index = 0; index < 8; index += 1) world.znodes.put(`/app/${index}/large`, { data: 'x'.repeat(500) });
    expect(await largest()).toEqual({ path: '/app/jobs', nodes: 4, bytes: 101, ephemerals: 0 });
  });
});
