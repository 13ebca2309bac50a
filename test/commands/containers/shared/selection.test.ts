/** The names of an instance, the tag filters, and the choice between TCP and UDP. */
import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../../src/zookeeper/index.js';
import { createRegistryWorld, type RegistryWorld } from '../../../support/worlds/registry-world.js';

let world: RegistryWorld;
let containerId: string;
let address: string;

/** Starts a container, and registers it with an instance id that is not its name. Returns the container's id. */
async function serve(service: string, name: string, id: string): Promise<string> {
  const created = await world.serve(service, name);
  const data = world.znodes.text(`/docker/${service}/${name}`);
  world.znodes.remove(`/docker/${service}/${name}`);
  world.znodes.put(`/docker/${service}/${id}`, { data });
  return created;
}

const addressOf = (name: string): string => world.engine.container(name).networks.get('app')?.address ?? '';
const listNames = async (...argv: string[]): Promise<string[]> =>
  (await world.run('ls', [...argv, '-o', 'name'])).stdout.split('\n').filter(Boolean);

beforeEach(async () => {
  world = await createRegistryWorld();
  containerId = await serve('web', 'shop-1', 'first');
  await serve('web', 'shop-2', 'second');
  address = addressOf('shop-1');
});

describe.each<[form: string, name: () => string]>([
  ['SERVICE/ID', () => 'web/first'],
  ['its id', () => 'first'],
  ['its address', () => `${address}:80`],
  ["its container's name", () => 'shop-1'],
  ["its container's short id", () => containerId.slice(0, 12)],
  ["its container's full id", () => containerId],
])('an instance that is named by %s', (_, name) => {
  it('can be inspected', async () => {
    expect((await world.json('inspect', [name()])).document).toMatchObject({ registration: { id: 'first' } });
  });

  it('can be drained and undrained', async () => {
    world.engine.setHealth('shop-1', 'healthy');
    expect((await world.json('drain', [name()])).document).toMatchObject({ container: 'shop-1', changed: true });
    const { document } = await world.json('undrain', [name(), '--dry-run']);
    expect(document).toMatchObject({ container: 'shop-1', changed: true });
  });

  it('can be registered for another service', async () => {
    const { document } = await world.json('register', [name(), '--service', 'api', '--port', '81', '--persistent']);
    expect(document).toMatchObject({ container: 'shop-1', service: 'api' });
  });

  it('can be deregistered', async () => {
    await world.run('deregister', [name()]);
    expect(await listNames()).toEqual(['web/second']);
  });
});

describe.each(['inspect', 'drain', 'undrain', 'deregister'])('containers %s', (command) => {
  it('rejects an id that instances of different containers have, and changes nothing', async () => {
    await serve('api', 'api-1', 'first');
    const { exitCode, stderr } = await world.run(command, ['first']);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/api\/first.*web\/first/s);
    expect(await listNames()).toHaveLength(3);
  });

  it('does not take a short prefix of a container id for an instance', async () => {
    expect((await world.run(command, [containerId.slice(0, 11)])).exitCode).toBe(3);
  });

  it("prefers a container's name to the id of another instance, even if that container is not registered", async () => {
    await world.engine.createContainer({ name: 'first', image: 'web:1', network: 'app' });
    expect((await world.run(command, ['first'])).exitCode).toBe(3);
  });

  it.each(['', 'web/', '/first'])('rejects the incomplete name "%s"', async (name) => {
    expect((await world.run(command, [name])).exitCode).toBe(2);
  });

  it('does not report an instance as missing if it may not read the service', async () => {
    world.znodes.put('/docker/closed', { acl: parseAcl(`digest:${digestId('alice:pass')}:cdrwa`) });
    for (const name of ['closed/one', 'one']) expect((await world.run(command, [name])).exitCode).toBe(11);
  });
});

describe('a container with several records', () => {
  beforeEach(() => world.register('admin', 'shop-1', { port: 81 }));

  it('is drained as a whole by the name of one', async () => {
    expect((await world.json('drain', ['web/first'])).document).toMatchObject({ services: ['admin', 'web'] });
  });

  it('is inspected with all of them', async () => {
    const { document } = await world.json('inspect', ['shop-1']);
    expect(document).toMatchObject({ registrations: [{ service: 'admin' }, { service: 'web' }] });
  });
});

describe('a service in place of a container', () => {
  it('is inspected with all its instances, also by a template', async () => {
    const { document } = await world.json('inspect', ['web']);
    expect(document).toMatchObject({ registrations: [{ id: 'first' }, { id: 'second' }] });
    expect((await world.run('inspect', ['web', '--format', '{{.registration.id}}'])).stdout).toBe('first\nsecond\n');
  });

  it('is drained and undrained with all its containers, and no others', async () => {
    await serve('api', 'api-1', 'third');
    const containers = ['shop-1', 'shop-2'].map((container) => ({ container, changed: true }));
    expect((await world.json('drain', ['web', '--dry-run'])).document).toMatchObject({ containers, dryRun: true });
    expect((await world.json('drain', ['web'])).document).toMatchObject({ service: 'web', containers });
    expect((await world.json('undrain', ['web', '--dry-run'])).document).toMatchObject({ containers });
    expect((await world.json('undrain', ['api', '--dry-run'])).document).toMatchObject({ changed: false });
  });

  it('is not drained if a container has its name', async () => {
    await serve('web', 'web', 'third');
    expect((await world.json('drain', ['web'])).document).toMatchObject({ container: 'web' });
  });

  it('is not deregistered', async () => {
    expect(await world.run('deregister', ['web'])).toMatchObject({ exitCode: 3 });
  });
});

describe('a container in place of a service', () => {
  it('is resolved to its own address every time', async () => {
    const resolve = async (): Promise<string> => (await world.run('resolve', ['shop-1'])).stdout;
    expect([await resolve(), await resolve()]).toEqual([`${address}:80\n`, `${address}:80\n`]);
  });

  it('is listed alone', async () => {
    expect(await listNames('shop-2')).toEqual(['web/second']);
  });

  it('is listed only if no service has its name', async () => {
    await serve('api', 'web', 'third');
    expect(await listNames('web')).toEqual(['web/first', 'web/second']);
  });
});

describe('a record of another program', () => {
  it('is found by the container that "containers ls" shows, but not by the name inside it', async () => {
    const record = { name: 'spring', address, port: 8080, registrationTimeUTC: 1 };
    world.znodes.put('/docker/spring/uuid', { data: JSON.stringify(record) });
    expect((await world.run('deregister', ['spring'])).exitCode).toBe(3);
    // The records that name the container come first.
    expect((await world.json('deregister', ['shop-1'])).document).toMatchObject({ removed: ['/docker/web/first'] });
    expect((await world.json('deregister', ['shop-1'])).document).toMatchObject({ removed: ['/docker/spring/uuid'] });
  });
});

describe('an instance on another engine', () => {
  it('cannot be drained, and the error names its host', async () => {
    const container = { id: 'f'.repeat(64), name: 'far-1', image: 'web:1' };
    const engine = { id: 'other', name: 'other-host' };
    await world.register('web', 'far-1', { container, engine, address: '10.9.9.9' });
    const { exitCode, stderr } = await world.run('drain', ['web/far-1']);
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('other-host') as string]);
  });
});

describe('--tag', () => {
  beforeEach(async () => {
    await world.serve('api', 'api-1', { tags: ['blue'] });
    await world.serve('api', 'api-2', { tags: ['blue', 'canary'] });
    await world.serve('api', 'api-3', { tags: ['green'] });
  });

  it('of ls selects the instances that have all tags', async () => {
    expect(await listNames('--tag', 'blue')).toEqual(['api/api-1', 'api/api-2']);
    expect(await listNames('api', '--tag', 'blue', '--tag', 'canary')).toEqual(['api/api-2']);
  });

  it('of resolve selects among them, and names the tag if there is none', async () => {
    expect((await world.run('resolve', ['api', '--tag', 'green'])).stdout).toBe(`${addressOf('api-3')}:80\n`);
    const { exitCode, stderr } = await world.run('resolve', ['api', '--tag', 'red']);
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('"red"') as string]);
  });

  it('of resolve has its own round-robin, so that calls for other tags skip no instance', async () => {
    const ids = new Set<unknown>();
    for (let round = 0; round < 2; round += 1) {
      ids.add((await world.json('resolve', ['api', '--tag', 'blue'])).document['id']);
      await world.run('resolve', ['api', '--tag', 'green']);
    }
    expect(ids).toEqual(new Set(['api-1', 'api-2']));
  });

  it('is not read from ZKD_TAG, which sets the tags of new records', async () => {
    const { stdout } = await world.run('resolve', ['api', '--all'], { env: { ZKD_TAG: 'green' } });
    expect(stdout.trim().split('\n')).toHaveLength(3);
  });
});

describe('containers resolve', () => {
  const resolveAll = async (...argv: string[]): Promise<string> =>
    (await world.run('resolve', ['dns', '--all', ...argv])).stdout;
  beforeEach(() => world.register('dns', 'shop-1', { port: 5353, tags: ['udp'] }));

  it('prints UDP addresses if the service has no others', async () => {
    world.znodes.put('/docker/dns/junk', { data: 'nonsense' });
    expect(await resolveAll()).toBe(`${address}:5353\n`);
  });

  it('prints and counts only the TCP addresses of a service that has both, unless the tag udp is selected', async () => {
    await world.register('dns', 'shop-2', { port: 53 });
    expect(await resolveAll()).toBe(`${addressOf('shop-2')}:53\n`);
    expect(await resolveAll('--min-instances', '2')).toBe('');
    expect(await resolveAll('--tag', 'udp')).toBe(`${address}:5353\n`);
  });

  it('does not fall back to UDP while the TCP instances are drained', async () => {
    await world.register('dns', 'shop-2', { port: 53, isDrained: true });
    expect(await world.run('resolve', ['dns'])).toMatchObject({ exitCode: 3, stdout: '' });
  });
});
