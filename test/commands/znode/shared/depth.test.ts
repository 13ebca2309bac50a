/** No command creates a znode that is so deep that the servers could not start again. */
import { beforeEach, expect, it } from 'vitest';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const pathOf = (levels: number): string => '/a'.repeat(levels);
let world: ZnodeWorld;

beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/child/leaf');
});

it.each([
  ['create', [pathOf(501), '--parents']],
  ['create', [`${pathOf(500)}/n-`, '--parents', '--sequential']],
  ['set', [pathOf(501), 'x', '--create', '--parents']],
  ['set', [pathOf(501), 'x', '--create', '--parents', '--dry-run']],
  ['cp', ['/app', pathOf(499)]],
  ['cp', ['/app', pathOf(499), '--dry-run']],
  ['import', ['-', pathOf(499)]],
  ['mv', ['/app', pathOf(499), '--parents', '--yes']],
])('znode %s refuses level 501, and creates nothing (%#)', async (command, argv) => {
  const input = command === 'import' ? (await world.run('export', ['/app'])).stdout : undefined;
  const { exitCode, stderr } = await world.run(command, argv, { input });
  expect([exitCode, stderr]).toEqual([12, expect.stringContaining('has 501 levels')]);
  expect(world.znodes.tree.paths).not.toContain('/a');
});

it('allows 500 levels, including those of a chroot', async () => {
  const env = { ZKD_CONNECT: `${CONNECT}/app` };
  expect(await world.run('create', [pathOf(500), '--parents'], { env })).toMatchObject({ exitCode: 12 });
  expect(await world.run('create', [pathOf(499), '--parents'], { env })).toMatchObject({ exitCode: 0 });
});

it('a deeper tree can be read, changed and removed', async () => {
  world.znodes.put(pathOf(510));
  expect(await world.run('set', [pathOf(510), 'x'])).toMatchObject({ exitCode: 0 });
  expect(await world.run('export', ['/a'])).toMatchObject({ exitCode: 0 });
  expect(await world.run('rm', ['/a', '--recursive', '--yes'])).toMatchObject({ exitCode: 0 });
});

it('a copy writes nothing if only its last znodes are too deep', async () => {
  world.znodes.putAll(Array.from({ length: 2500 }, (_, index) => `/app/${index}`));
  world.znodes.put(`/app/z${pathOf(500)}`);
  expect(await world.run('cp', ['/app', '/copy'])).toMatchObject({ exitCode: 12 });
  expect(world.znodes.tree.paths).not.toContain('/copy');
});
