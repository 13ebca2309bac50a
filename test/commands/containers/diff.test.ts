import { beforeEach, describe, expect, it } from 'vitest';
import { createRegistryWorld, type RegistryWorld } from '../../support/worlds/registry-world.js';

let world: RegistryWorld;
beforeEach(async () => {
  world = await createRegistryWorld();
  world.engine.addImage('api:1', { exposes: [8080] });
});

async function start(name: string, labels: Record<string, string> = { 'zkd.service': 'api' }): Promise<string> {
  const id = await world.engine.createContainer({ name, image: 'api:1', network: 'app', labels });
  await world.engine.startContainer(id);
  return id;
}

describe('containers diff', () => {
  it('finds no drift if the registry is up to date', async () => {
    await start('api-1');
    await start('silent', {});
    await world.run('agent', ['--once']);
    await world.serve('web', 'web-1');
    expect(await world.run('diff', [])).toMatchObject({ exitCode: 0, stdout: 'no drift\n', stderr: '' });
    expect(await world.json('diff', [])).toMatchObject({ exitCode: 0, document: { drift: [] } });
  });

  it('reports each difference, and exits with 10', async () => {
    const gone = await start('api-gone');
    const ill = await start('api-ill');
    const moved = await start('api-moved');
    const ignored = await start('api-ignored', { 'zkd.service': 'api', 'zkd.health': 'ignore' });
    await world.run('agent', ['--once']);
    await world.serve('web', 'web-1');
    const twin = world.znodes.text('/docker/web/web-1') ?? '';
    world.znodes.put('/docker/web/web-2', { data: twin });
    await world.engine.stopContainer(gone, { timeoutMs: 0 });
    world.engine.setHealth(ill, 'unhealthy');
    world.engine.setHealth(ignored, 'unhealthy');
    const path = `/docker/api/${moved.slice(0, 12)}-8080`;
    world.znodes.put(path, { data: (world.znodes.text(path) ?? '').replace(/172[.\d]+/, '10.1.1.1') });
    const late = await start('api-new');
    const idOf = (id: string): string => `${id.slice(0, 12)}-8080`;
    const { document, exitCode } = await world.json('diff', []);
    expect(exitCode).toBe(10);
    const { drift } = document as { drift: { kind: string }[] };
    expect(drift.toSorted((a, b) => (a.kind < b.kind ? -1 : 1))).toEqual([
      { kind: 'different', service: 'api', id: idOf(moved), container: 'api-moved' },
      { kind: 'duplicate', service: 'web', id: 'web-2', container: 'web-1' },
      { kind: 'gone', service: 'api', id: idOf(gone), container: 'api-gone' },
      { kind: 'unhealthy', service: 'api', id: idOf(ill), container: 'api-ill' },
      { kind: 'unregistered', service: 'api', id: idOf(late), container: 'api-new' },
    ]);
    const human = await world.run('diff', []);
    expect(human.exitCode).toBe(10);
    expect(human.stdout).toContain(`unregistered api/${idOf(late)} (api-new): is running, but is not registered\n`);
  });

  it('reports unusable records, and ignores nodes that are not records', async () => {
    world.znodes.put('/docker/web/odd', { data: JSON.stringify({ host: '10.0.0.9/admin', port: 80 }) });
    world.znodes.put('/docker/web/notes', { data: 'hello' });
    const { document, exitCode } = await world.json('diff', []);
    expect([exitCode, document]).toEqual([
      10,
      { drift: [{ kind: 'invalid', service: 'web', id: 'odd', container: null }] },
    ]);
    expect((await world.run('diff', [])).stdout).toContain('web/odd: has a record that cannot be used\n');
  });

  it('reports a node that is not a record if it has the path of one, and the agent says what to do', async () => {
    const id = `${(await start('api-1')).slice(0, 12)}-8080`;
    world.znodes.put(`/docker/api/${id}`, { data: 'hello' });
    expect((await world.json('diff', [])).document).toMatchObject({ drift: [{ kind: 'invalid', service: 'api', id }] });
    expect((await world.run('agent', ['--once'])).stderr).toContain('is not a service record; delete it');
  });

  it('counts a container that was registered manually under another id as registered', async () => {
    await start('api-1');
    await world.run('register', ['api-1', '--service', 'api', '--port', '8080', '--id', 'one', '--persistent']);
    expect((await world.json('diff', [])).document).toEqual({ drift: [] });
  });

  it('reports containers that cannot be registered, and respects the flags', async () => {
    await start('api-1');
    const published = await world.run('diff', ['--advertise', 'published']);
    expect(published).toMatchObject({
      exitCode: 10,
      stderr: expect.stringContaining('api-1: it has no published port') as string,
    });
    await world.engine.stopContainer('api-1', { timeoutMs: 0 });
    await world.engine.createContainer({
      name: 'plain',
      image: 'api:1',
      network: 'app',
      ports: [{ containerPort: 8080, hostAddress: '10.0.0.5', hostPort: 80 }],
    });
    await world.engine.startContainer('plain');
    expect((await world.json('diff', ['--advertise', 'published'])).document).toMatchObject({
      drift: [{ kind: 'unregistered', service: 'api' }],
    });
    expect((await world.json('diff', ['--advertise', 'published', '--explicit'])).document).toEqual({ drift: [] });
  });
});
