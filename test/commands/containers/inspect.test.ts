import { beforeEach, describe, expect, it } from 'vitest';
import { createRegistryWorld, type RegistryWorld } from '../../support/worlds/registry-world.js';

let world: RegistryWorld;
beforeEach(async () => {
  world = await createRegistryWorld();
});

describe('containers inspect', () => {
  it('shows an instance, or lists the existing ones if it is not found', async () => {
    await world.serve('web', 'web-1');
    const { stdout } = await world.run('inspect', ['web/web-1']);
    expect(stdout).toContain('Path        /docker/web/web-1\n');
    expect(stdout).toContain('on fake-host\n');
    expect((await world.json('inspect', ['web/web-1'])).document).toMatchObject({ registration: { id: 'web-1' } });
    const { exitCode, document } = await world.json('inspect', ['web/other']);
    expect([exitCode, document]).toMatchObject([
      3,
      { error: { code: 'not-found', details: { registered: ['web-1'] } } },
    ]);
    for (const odd of ['web/', '/web']) expect((await world.run('inspect', [odd])).exitCode).toBe(2);
  });

  it('finds services and instances with slashes in their names', async () => {
    world.znodes.put('/docker/a%2Fb/c%2Fd', { data: 'x' });
    expect((await world.run('ls', ['-o', 'name'])).stdout).toBe('a/b/c/d\n');
    expect((await world.json('inspect', ['a/b/c/d'])).document).toMatchObject({
      registration: { service: 'a/b', id: 'c/d' },
    });
  });
});
