import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { createBalancerWorld, HAPROXY_IMAGE, type BalancerWorld } from '../../support/worlds/balancer-world.js';
import { signalsFromNow } from '../../support/signals.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

let world: BalancerWorld;
beforeEach(async () => {
  world = await createBalancerWorld();
});

const names = async (): Promise<string[]> =>
  (await world.engine.listContainers({ 'zkd.role': 'balancer' })).map(({ name }) => name).sort();
const addressOf = async (name: string): Promise<string> =>
  (await world.engine.findContainer(name))?.networks[0]?.address ?? '';
const called = (method: string): number => world.engine.calls.filter((call) => call.method === method).length;

describe('lb up', () => {
  it('starts a restricted HAProxy container with the registered instances', async () => {
    await world.serve('web', 'web-1', { weight: 3 });
    await world.serve('other', 'other-1');
    const { stdout, stderr, exitCode } = await world.run('up', ['web', '--publish', '8080']);
    expect([exitCode, stdout]).toEqual([
      0,
      `zkd-lb-web: created container zkd-lb-web (on ${CONNECT})\nzkd-lb-web: 127.0.0.1:8080, 1 of 1 servers up\n`,
    ]);
    expect(stderr).toContain('next: zkd lb ls');
    expect(world.servers()).toEqual([`s1 ${await addressOf('web-1')}:80 3`]);
    expect(world.container().spec).toMatchObject({
      user: '99:99',
      network: 'app',
      ports: [{ containerPort: 8080, hostAddress: '127.0.0.1', hostPort: 8080 }],
      dropAllCapabilities: true,
      noNewPrivileges: true,
      restart: 'unless-stopped',
    });
    expect(Object.keys(world.container().spec.labels ?? {}).sort()).toEqual(['zkd.balancer', 'zkd.role', 'zkd.schema']);
  });

  it('suggests only the flag to change if the image is unavailable', async () => {
    await world.serve('web', 'web-1');
    const { stderr, exitCode } = await world.run('up', ['web', '--image', 'missing:1']);
    expect(exitCode).toBe(5);
    expect(stderr).toContain('Run the same command with --image REFERENCE');
  });

  it('reports the alert of an HAProxy that exits while the engine starts a command in its container', async () => {
    await world.serve('web', 'web-1');
    world.engine.onExec = ({ id }) => {
      world.engine.log(id, '[ALERT] cannot bind socket');
      world.engine.exit(id, 1);
      throw new ZkdError('failure', 'No such exec instance');
    };
    const { stderr, exitCode } = await world.run('up', ['web']);
    expect(stderr).toContain('exited right after starting: [ALERT] cannot bind socket');
    expect(exitCode).toBe(1);
    expect(await names()).toEqual([]);
  });

  it('prints the documented fields', async () => {
    await world.serve('web', 'web-1');
    const { document } = await world.json('up', [
      'web',
      '--publish',
      '0.0.0.0:80',
      '--hold',
      '0s',
      '--check-path',
      '/health',
    ]);
    const servers = {
      how: 'unchanged',
      added: [],
      removed: [],
      reweighted: [],
      held: [],
      leftOut: [],
      servers: 1,
      againAtMs: null,
    };
    expect(document).toEqual({
      dryRun: false,
      balancer: {
        name: 'zkd-lb-web',
        service: 'web',
        containerId: world.container().id,
        state: 'running',
        mode: 'http',
        publish: '0.0.0.0:80',
        network: 'app',
        image: HAPROXY_IMAGE,
        checkPath: '/health',
        checkHost: 'zkd',
        checkStatus: '200-399',
        requestTimeoutMs: 600_000,
        sticky: false,
        proxyProtocol: false,
        certificate: null,
        furtherLines: 0,
        connections: null,
        holdMs: 0,
        slots: 16,
        up: 1,
        total: 1,
        servers: [
          { server: expect.stringMatching(/:80$/) as string, container: expect.any(String) as string, up: true },
        ],
        failedChecks: [],
        held: 0,
        registry: 'zoo-1:2181,zoo-2:2182',
        root: '/docker',
        lookupProblem: null,
        problem: null,
      },
      changed: true,
      plan: ['create container zkd-lb-web'],
      servers,
      tookMs: expect.any(Number) as number,
    });
  });

  it('changes nothing the second time, even with fewer flags', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web', '--publish', '8080', '--mode', 'tcp', '--slots', '3']);
    const worker = world.haproxy.worker(world.container());
    const { document } = await world.json('up', ['web']);
    expect(document).toMatchObject({
      changed: false,
      plan: [],
      balancer: { mode: 'tcp', slots: 3, publish: '127.0.0.1:8080' },
    });
    expect([called('createContainer'), called('startContainer')]).toEqual([3 - 1, 2]);
    expect(world.haproxy.worker(world.container())).toBe(worker);
  });

  it('starts without any instance, and warns about that', async () => {
    const { stderr, exitCode } = await world.run('up', ['web']);
    expect([exitCode, stderr]).toEqual([
      0,
      expect.stringContaining('Service "web" has no available instance yet') as string,
    ]);
  });

  it('changes servers through the socket, and the mode by a reload', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web']);
    await world.serve('web', 'web-2');
    const worker = world.haproxy.worker(world.container());
    expect((await world.json('up', ['web'])).document).toMatchObject({
      plan: [`add server ${await addressOf('web-2')}:80`],
    });
    expect(world.haproxy.worker(world.container())).toBe(worker);
    expect((await world.json('up', ['web', '--mode', 'tcp'])).document).toMatchObject({
      plan: ['reload HAProxy'],
      balancer: { mode: 'tcp' },
    });
    expect(world.haproxy.worker(world.container())).not.toBe(worker);
    expect((await world.json('up', ['web', '--hold', '5s'])).document).toMatchObject({
      plan: ['save settings'],
      balancer: { holdMs: 5000 },
    });
  });

  it('replaces the container for a new published address, and leaves only one container', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web', '--publish', '8080', '--check-path', '/health']);
    const before = world.container().id;
    const { document } = await world.json('up', ['web', '--publish', '8081']);
    expect(document).toMatchObject({
      plan: ['replace container zkd-lb-web (publish)'],
      balancer: { publish: '127.0.0.1:8081', checkPath: '/health', total: 1 },
    });
    expect(world.container().id).not.toBe(before);
    expect(await names()).toEqual(['zkd-lb-web']);
  });

  it('keeps the old container if the new one cannot start', async () => {
    await world.run('up', ['web', '--publish', '8080']);
    const before = world.container().id;
    world.engine.occupyPort(8081, '127.0.0.1');
    const { exitCode, stderr } = await world.run('up', ['web', '--publish', '8081']);
    expect([exitCode, stderr]).toEqual([4, expect.stringContaining('Port 127.0.0.1:8081 is already in use') as string]);
    expect([world.container().id, world.container().state, await names()]).toEqual([before, 'running', ['zkd-lb-web']]);
  });

  it('keeps the old container running if a new one for the same port does not respond', async () => {
    await world.run('up', ['web', '--publish', '8080']);
    const before = world.container().id;
    await world.engine.createNetwork({ name: 'other' });
    world.haproxy.unresponsive.add('zkd-lb-web-new');
    const { exitCode } = await world.run('up', ['web', '--network', 'other', '--timeout', '200ms']);
    expect([exitCode, world.container().id, world.container().state, await names()]).toEqual([
      7,
      before,
      'running',
      ['zkd-lb-web'],
    ]);
  });

  it('finishes a replacement that was killed before or after the old container was removed', async () => {
    await world.run('up', ['web', '--publish', '8080']);
    const { spec } = world.container();
    await world.engine.createContainer({ ...spec, name: 'zkd-lb-web-new' });
    expect((await world.json('up', ['web'])).document).toMatchObject({ changed: false });
    expect(await names()).toEqual(['zkd-lb-web']);
    await world.engine.renameContainer('zkd-lb-web', 'zkd-lb-web-new');
    expect((await world.json('up', ['web'])).document).toMatchObject({
      changed: false,
      balancer: { name: 'zkd-lb-web' },
    });
  });

  it('finishes a run that was killed between creating the container and writing its files', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web']);
    const { spec } = world.container();
    await world.engine.removeContainer('zkd-lb-web', { force: true });
    await world.engine.createContainer(spec);
    expect((await world.json('up', ['web'])).document).toMatchObject({
      plan: ['start container zkd-lb-web'],
      balancer: { up: 1, state: 'running' },
    });
  });

  it('starts a stopped balancer with the currently registered instances', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web']);
    await world.engine.stopContainer('zkd-lb-web', { timeoutMs: 0 });
    world.forget('web');
    await world.serve('web', 'web-2');
    await world.run('up', ['web']);
    expect(world.servers()).toEqual([`s1 ${await addressOf('web-2')}:80 1`]);
  });

  it('keeps held servers across a restart and a replacement', async () => {
    for (const name of ['web-1', 'web-2']) await world.serve('web', name);
    await world.run('up', ['web']);
    const both = world.servers();
    world.forget('web');
    expect((await world.json('sync', [])).document).toMatchObject({
      balancers: [{ servers: { held: [expect.any(String), expect.any(String)] } }],
    });
    await world.engine.stopContainer('zkd-lb-web', { timeoutMs: 0 });
    expect(await world.json('up', ['web'])).toMatchObject({
      exitCode: 0,
      document: { balancer: { total: 2, held: 2 } },
    });
    expect(world.servers()).toEqual(both);
    expect(await world.json('up', ['web', '--publish', '8080'])).toMatchObject({
      exitCode: 0,
      document: { balancer: { total: 2, held: 2 } },
    });
    expect(world.servers()).toEqual(both);
    // The hold time counts from when the records disappeared.
    expect((await world.json('up', ['web', '--hold', '0s'])).document).toMatchObject({
      balancer: { total: 0, held: 0 },
    });
  });

  it('serializes concurrent runs, so that no setting is lost and nothing is created twice', async () => {
    await world.serve('web', 'web-1');
    const several = [
      ['--check-path', '/up'],
      ['--hold', '40s'],
      ['--slots', '20'],
      ['--publish', '8080'],
    ];
    const ends = await Promise.all(several.map((flags) => world.json('up', ['web', ...flags])));
    expect(ends.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0, 0]);
    expect((await world.json('up', ['web'])).document).toMatchObject({
      changed: false,
      balancer: { checkPath: '/up', holdMs: 40_000, slots: 20, publish: '127.0.0.1:8080', up: 1 },
    });
    expect(await names()).toEqual(['zkd-lb-web']);
    expect(ends.map(({ stderr }) => stderr).join('')).toContain('Waiting for another zkd lb up');
  });

  it('reports the results of the health checks if all of them fail', async () => {
    for (const name of ['web-1', 'web-2']) await world.serve('web', name);
    const servers = [`${await addressOf('web-1')}:80`, `${await addressOf('web-2')}:80`];
    for (const server of servers) world.haproxy.down.add(server);
    const { stderr } = await world.run('up', ['web']);
    expect(stderr).toContain('No server passes its health check');
    for (const server of servers) expect(stderr).toContain(`\n  ${server}: Layer4, refused: Connection refused\n`);
    world.haproxy.down.delete(servers[0] ?? '');
    expect((await world.json('up', ['web'])).document).toMatchObject({ balancer: { failedChecks: [] } });
  });

  it('warns that the number of slots cannot shrink', async () => {
    await world.serve('web', 'web-1');
    await world.run('up', ['web', '--slots', '20']);
    expect((await world.run('up', ['web', '--slots', '5'])).stderr).toContain('The balancer keeps its 20 slots');
  });

  it('exits with 3 if the selected ensemble does not exist', async () => {
    const { exitCode, stderr } = await world.run('up', ['web', '--cluster', 'nosuch']);
    expect([exitCode, stderr]).toEqual([3, expect.stringContaining('nosuch') as string]);
  });

  describe('fails and leaves nothing behind for', () => {
    it.each(['host', 'none', 'container:x'])('the network %s', async (network) => {
      expect(await world.run('up', ['web', '--network', network])).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining(`A balancer cannot use network "${network}"`) as string,
      });
    });

    it('a connection string without a network', async () => {
      const { exitCode, stderr } = await world.run('up', ['web'], { env: { ZKD_LB_NETWORK: '' } });
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining('--network') as string]);
    });

    it('an unrelated container with the same name', async () => {
      await world.engine.createContainer({ name: 'zkd-lb-web', image: 'web:1' });
      const { exitCode, stderr } = await world.run('up', ['web']);
      expect([exitCode, stderr]).toEqual([4, expect.stringContaining('is not a zkd balancer') as string]);
    });

    it("another service's or another registry's balancer", async () => {
      await world.run('up', ['web', '--name', 'front']);
      expect((await world.run('up', ['api', '--name', 'front'])).stderr).toContain('is the balancer of service "web"');
      world.znodes.put('/zkd/registry', { data: '00000000-0000-4000-8000-000000000000' });
      const { exitCode, stderr } = await world.run('up', ['web', '--name', 'front', '--connect', 'other:2181']);
      expect([exitCode, stderr]).toEqual([4, expect.stringContaining('in another registry') as string]);
    });

    it("another registry's balancer that is created at the same moment", async () => {
      const create = world.engine.createContainer.bind(world.engine);
      world.engine.createContainer = async (spec) => {
        const own = spec.labels?.['zkd.balancer'] ?? '';
        const other = own.replace(/[0-9a-f]{8}(?=-[0-9a-f]{4}-)/, '00000000').replace(CONNECT, 'other:2181');
        expect(other).not.toBe(own);
        await create({ ...spec, labels: { ...spec.labels, 'zkd.balancer': other } });
        return create(spec);
      };
      const { exitCode, stderr } = await world.run('up', ['web']);
      expect([exitCode, stderr]).toEqual([4, expect.stringContaining('in another registry') as string]);
      expect(await names()).toEqual(['zkd-lb-web']);
    });

    it('a port that is in use', async () => {
      world.engine.occupyPort(8080, '127.0.0.1');
      const { document, exitCode } = await world.json('up', ['web', '--publish', '8080']);
      expect([exitCode, document]).toMatchObject([
        4,
        { error: { code: 'conflict', details: { reason: 'port-taken', port: 8080 } } },
      ]);
      expect(await names()).toEqual([]);
    });

    it('an unavailable image, or one without Perl', async () => {
      expect((await world.run('up', ['web', '--image', 'nosuch:1'])).exitCode).toBe(5);
      world.engine.onExec = () => ({
        exitCode: 126,
        stdout: Buffer.from('exec failed: "perl": executable file not found'),
      });
      const { exitCode, stderr } = await world.run('up', ['web']);
      expect([exitCode, stderr]).toEqual([1, expect.stringContaining('does not contain Perl') as string]);
      expect(await names()).toEqual([]);
    });

    it('an HAProxy that does not respond in time, whose log it quotes', async () => {
      world.haproxy.unresponsive.add('zkd-lb-web');
      world.engine.onStart = ({ name }) => world.engine.log(name, '[ALERT] cannot bind');
      const { exitCode, stderr } = await world.run('up', ['web', '--timeout', '200ms']);
      expect([exitCode, stderr]).toEqual([7, expect.stringContaining('[ALERT] cannot bind') as string]);
      expect(await names()).toEqual([]);
    });

    it('an HAProxy that exits right after starting', async () => {
      world.engine.onStart = ({ name }) => {
        if (name === 'zkd-lb-web') world.engine.exit(name, 1);
      };
      const { exitCode } = await world.run('up', ['web', '--timeout', '5s']);
      expect([exitCode, await names()]).toEqual([1, []]);
    });

    it.each([
      ['--publish', 'here'],
      ['--check-path', 'health'],
      ['--hold', 'long'],
      ['--slots', '0'],
      ['--name', 'a b'],
      ['--mode', 'udp'],
    ])('%s %s', async (...argv) => {
      expect((await world.run('up', ['web', ...argv])).exitCode).toBe(2);
      expect(await names()).toEqual([]);
    });

    it('a registry that may not be read', async () => {
      const acl = [{ scheme: 'digest', id: 'bob:x', permissions: ['read' as const] }];
      world.znodes.put('/docker/web', { acl });
      expect((await world.run('up', ['web'])).exitCode).toBe(11);
      expect(await names()).toEqual([]);
    });
  });

  it('removes what it has created when it is interrupted', async () => {
    const send = signalsFromNow();
    world.engine.onStart = () => send('SIGINT');
    expect((await world.run('up', ['web'])).exitCode).toBe(130);
    expect(await names()).toEqual([]);
  });

  it("falls back to zkd's own image if the default one is unavailable, and warns about that", async () => {
    const bare = await createBalancerWorld({ image: 'zkd/haproxy:2.6', labels: { 'zkd.haproxy.version': '2.6.12' } });
    const { exitCode, stderr } = await bare.run('up', ['web']);
    expect([exitCode, stderr]).toEqual([
      0,
      expect.stringMatching(/haproxy:2.6 is not available .* using zkd\/haproxy:2.6 instead/) as string,
    ]);
    expect((await bare.json('up', ['web'])).document).toMatchObject({ changed: false });
  });
});
