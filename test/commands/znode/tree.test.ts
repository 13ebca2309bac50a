import { describe, expect, it } from 'vitest';
import { ephemeral, useSmallTree, world } from '../../support/fixtures/small-tree.js';

useSmallTree();

describe('znode tree', () => {
  it('draws sizes, kinds and owners', async () => {
    const owner = await ephemeral('/app/alive');
    expect((await world.run('tree', ['/app'])).stdout).toBe(`/app
├─ alive  2 bytes  ephemeral ${owner}
├─ config  4 bytes
└─ jobs
   ├─ a  100 bytes
   ├─ b  1 byte
   └─ c  container

7 znodes
`);
  });

  it('reports how many nodes it omits', async () => {
    const { stdout } = await world.run('tree', ['/app', '--depth', '2', '--width', '2']);
    expect(stdout).toBe(`/app
├─ config  4 bytes
└─ jobs
   ├─ a  100 bytes
   ├─ b  1 byte
   └─ (1 more)

5 znodes, 1 omitted along with their descendants
`);
    expect((await world.run('tree', ['/app', '--depth', '1'])).stdout).toContain(
      '3 omitted along with their descendants',
    );
  });

  it('marks nodes that may not be listed, and exits with 9', async () => {
    world.znodes.put('/app/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    world.znodes.put('/app/secret/inner');
    const { stdout, exitCode } = await world.run('tree', ['/app']);
    expect(exitCode).toBe(9);
    expect(stdout).toMatch(/└─ secret {2}denied$/m);
    expect(await world.json('tree', ['/app'])).toMatchObject({
      exitCode: 9,
      document: { path: '/app', denied: ['/app/secret'], root: { name: 'app' } },
    });
  });
});
