import { describe, expect, it } from 'vitest';
import { useSmallTree, world } from '../../support/fixtures/small-tree.js';

useSmallTree();

describe('znode du', () => {
  it.each([
    [1023, '1023'],
    [1024, '1.0K'],
    [1500, '1.5K'],
    [10_239, '10K'],
    [204_801, '201K'],
  ])('with -h shows %i bytes as %s, like znode ls -lh', async (size, text) => {
    world.znodes.put('/sized/a', { data: 'z'.repeat(size) });
    expect((await world.run('du', ['-sh', '/sized', '--no-headers'])).stdout.split(' ')[0]).toBe(text);
    expect((await world.run('ls', ['-lh', '/sized'])).stdout).toContain(`persistent  ${text} `);
  });

  it('lists the largest subtree first and the total last', async () => {
    world.znodes.put('/app/large', { data: 'z'.repeat(500) });
    expect((await world.run('du', ['/app'])).stdout).toBe(`BYTES  NODES  EPHEMERAL  PATH
500    1      0          /app/large
101    4      0          /app/jobs
4      1      0          /app/config
605    7      0          /app
`);
    expect((await world.run('du', ['/app', '-o', 'name'])).stdout).toBe('/app/large\n/app/jobs\n/app/config\n/app\n');
    expect((await world.json('du', ['/app', '--depth', '2'])).document).toMatchObject({
      path: '/app',
      root: { nodes: 7, bytes: 605, ephemerals: 0 },
      entries: [
        { path: '/app/large' },
        { path: '/app/jobs', bytes: 101 },
        { path: '/app/jobs/a' },
        { path: '/app/config' },
        {},
        {},
      ],
    });
  });
});
