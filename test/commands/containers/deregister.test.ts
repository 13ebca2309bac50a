import { describe, expect, it } from 'vitest';
import { id, useUnregisteredContainer, WEB, world } from '../../support/fixtures/unregistered-container.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useUnregisteredContainer();

describe('containers deregister', () => {
  it('removes all records of a container, or a single one', async () => {
    for (const service of ['web', 'api'])
      await world.run('register', ['app-1', '--service', service, '--port', '80', '--id', 'x', '--persistent']);
    expect((await world.run('deregister', ['x'])).stderr).toContain('web/x');
    expect((await world.json('deregister', ['web/x'])).document).toEqual({ removed: ['/docker/web/x'], dryRun: false });
    expect((await world.run('deregister', [''])).exitCode).toBe(2);
    expect((await world.run('deregister', [id.slice(0, 12)])).stdout).toBe(`/docker/api/x: removed (on ${CONNECT})\n`);
    expect(await world.run('deregister', ['app-1'])).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('Nothing is registered for "app-1"') as string,
    });
  });

  it('reports missing permission instead of claiming that nothing is registered', async () => {
    const acl = [{ scheme: 'digest', id: 'bob:x', permissions: ['create' as const] }];
    world.znodes.put('/docker/closed', { acl });
    expect(await world.run('deregister', ['app-1'])).toMatchObject({
      exitCode: 11,
      stderr: expect.stringContaining('no permission to read "/docker/closed"') as string,
    });
  });

  it('succeeds if an agent removes the record at the same time', async () => {
    await world.run('register', [...WEB, '--id', 'x', '--persistent']);
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'delete') world.znodes.remove(path);
    };
    expect((await world.run('deregister', ['app-1'])).exitCode).toBe(0);
  });

  it('finds the records by name after the container was removed', async () => {
    await world.run('register', [...WEB, '--id', 'x', '--persistent']);
    await world.engine.removeContainer(id, { force: true });
    expect((await world.run('deregister', ['app-1'])).exitCode).toBe(0);
  });
});
