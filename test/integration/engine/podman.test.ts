/**
 * Tests the adapter's workarounds for podman against a server that responds like podman. The tests on a real podman are
 * in test/soak/other-engines.test.ts.
 */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { openEngine, type Engine } from '../../../src/engine/index.js';

type Answer = readonly [status: number, body: object | string];

const cleanUps: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
});

/** Starts a fake podman of this version. It records the calls that change something, with their body or folder. */
async function openPodman(version: string): Promise<{ engine: Engine; asked: [string, unknown][] }> {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-podman-'));
  const asked: [string, unknown][] = [];
  const canUpdate = version !== '4.9.3';
  const answers: Readonly<Record<string, (query: URLSearchParams) => Answer>> = {
    'GET /_ping': () => [200, 'OK'],
    'GET /info': () => [200, { ID: randomUUID(), Name: 'host', DockerRootDir: '/var/lib/containers/storage' }],
    'POST /volumes/create': () => [201, {}],
    // Version 4.3 lists the volumes that have any one of the requested labels.
    'GET /volumes': () => [200, { Volumes: [volume('v1', 'settings'), volume('v2', 'data')] }],
    'POST /containers/create': () => [201, { Id: 'c1' }],
    'GET /containers/c1/json': () => [200, inspected],
    // The list has no health, but it can be filtered by it.
    'GET /containers/json': (query) => {
      const names = query.get('filters')?.includes('health') ? ['ill', 'gone'] : ['ill', 'gone', 'unchecked'];
      return [200, names.map((Id) => ({ Id, Names: [`/${Id}`], State: 'running', Status: 'Up 1 second', Created: 0 }))];
    },
    'GET /containers/ill/json': () => [
      200,
      { ...inspected, State: { ...inspected.State, Status: 'running', Health: { Status: 'unhealthy' } } },
    ],
    'POST /containers/c1/restart': () => [204, ''],
    'PUT /containers/c1/archive': () => [200, {}],
    'GET /containers/c1/archive': () => [404, { message: 'no such file or directory' }],
    'GET /containers/gone/archive': () => [404, noContainer],
    'GET /containers/gone/json': () => [404, noContainer],
    ...(canUpdate && {
      'POST /containers/-/update': () => [
        404,
        { message: 'no container with name or ID "-" found: no such container' },
      ],
      'POST /containers/c1/update': () => [200, {}],
    }),
  };
  const volume = (name: string, kind: string) => ({ Name: name, Labels: { cluster: 'zk', kind } });
  const noContainer = { message: 'no container with name or ID "gone" found: no such container' };
  const inspected = {
    Id: 'c1',
    Name: '/c1',
    State: { Status: 'created', StartedAt: '', FinishedAt: '' },
    Config: { StopTimeout: 25 },
    HostConfig: { RestartPolicy: { Name: 'unless-stopped' } },
    NetworkSettings: { Ports: { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '8080' }] } },
    Mounts: [{ Type: 'volume', Name: 'v1', Destination: '/data' }],
  };
  const server = createServer((request: IncomingMessage, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://podman');
    const what = `${request.method} ${pathname.replace(/^\/v[\d.]+/, '')}`;
    const answer = async (): Promise<void> => {
      const sent = await text(request);
      if (what.endsWith('/restart')) asked.push([what, searchParams.get('t')]);
      else if (request.method === 'POST') asked.push([what, JSON.parse(sent || '{}')]);
      if (request.method === 'PUT') asked.push([what, searchParams.get('path')]);
      const [status, body] = answers[what]?.(searchParams) ?? [404, 'Not Found\n'];
      response.writeHead(status, { 'Api-Version': '1.41', 'Libpod-API-Version': version });
      response.end(typeof body === 'string' ? body : JSON.stringify(body));
    };
    answer().catch(() => response.destroy());
  });
  const socket = join(folder, 'podman.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  const engine = await openEngine({ dockerHost: `unix://${socket}` });
  cleanUps.push(async () => {
    await engine.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  return { engine, asked };
}

describe('podman', () => {
  it('has a stable identity, although it reports a different ID in each response', async () => {
    const { engine } = await openPodman('5.8.2');
    const { id, name } = await engine.identify();
    expect([id, name]).toEqual([expect.stringMatching(/^[0-9a-f]{32}$/), 'host']);
    expect(await engine.identify()).toEqual({ id, name });
  });

  it('gets the volumes of a container with their labels and owner before the container', async () => {
    const { engine, asked } = await openPodman('5.8.2');
    expect(await engine.createsDependenciesFirst()).toBe(true);
    const mounts = [{ target: '/data', volume: 'v1', labels: { a: 'b' } }, { target: '/logs' }];
    await engine.createContainer({ name: 'c1', image: 'i', user: '1000:1000', mounts });
    expect(asked.map(([what]) => what)).toEqual(['POST /volumes/create', 'POST /containers/create']);
    expect(asked[0]?.[1]).toEqual({ Name: 'v1', Labels: { a: 'b' }, DriverOpts: { o: 'uid=1000,gid=1000' } });
  });

  it('lists only volumes with all the labels', async () => {
    const { engine } = await openPodman('4.3.1');
    const listed = await engine.listVolumes({ labels: { cluster: 'zk', kind: 'settings' } });
    expect(listed.map(({ name }) => name)).toEqual(['v1']);
  });

  it.each([
    ['5.8.2', 'no'],
    ['4.9.3', 'unless-stopped'],
  ] as const)(
    'of version %s creates a container that gets its restart policy later with the policy "%s"',
    async (version, first) => {
      const { engine, asked } = await openPodman(version);
      const id = await engine.createContainer({
        name: 'c1',
        image: 'i',
        restart: 'no',
        deferredRestart: 'unless-stopped',
      });
      expect(asked.at(-1)).toEqual([
        'POST /containers/create',
        expect.objectContaining({
          HostConfig: expect.objectContaining({ RestartPolicy: { Name: first } }) as object,
        }),
      ]);
      await engine.setRestartPolicy(id, 'unless-stopped');
    },
  );

  it('gets the files for a volume in a separate archive, because it would otherwise bypass the volume', async () => {
    const { engine, asked } = await openPodman('5.8.2');
    const owner = { mode: 0o700, uid: 1000, gid: 1000 };
    await engine.writeFiles('c1', [
      { path: '/data', ...owner },
      { path: '/data/myid', content: '1', ...owner },
      { path: '/etc/motd', content: '', ...owner },
    ]);
    expect(asked.map(([, folder]) => folder).sort()).toEqual(['/data', '/etc']);
  });

  it('reports a missing file with its own message, which is recognized', async () => {
    const { engine } = await openPodman('5.8.2');
    expect(await engine.readFile('c1', '/data/myid')).toBeUndefined();
    await expect(engine.readFile('gone', '/x')).rejects.toMatchObject({ details: { reason: 'no-such-container' } });
  });

  it('does not disconnect a container whose ports it would not release', async () => {
    const { engine, asked } = await openPodman('5.8.2');
    await expect(engine.disconnectNetwork('n1', 'c1')).rejects.toThrow('would not release its published ports');
    expect(asked).toEqual([]);
  });

  it('lists containers with their health, although one of them has just been removed', async () => {
    const { engine } = await openPodman('5.8.2');
    expect(await engine.listContainers({})).toMatchObject([
      { name: 'ill', health: 'unhealthy' },
      { name: 'gone', health: null },
      { name: 'unchecked', health: null },
    ]);
  });

  it('is not a swarm manager', async () => {
    const { engine } = await openPodman('5.8.2');
    await expect(engine.swarm.listHosts()).rejects.toMatchObject({ details: { reason: 'no-manager' } });
  });

  it('fails to change a restart policy if it does not support that call', async () => {
    const { engine } = await openPodman('4.9.3');
    await expect(engine.setRestartPolicy('c1', 'no')).rejects.toMatchObject({ code: 'failure' });
  });
});

it("a restart on podman gets the container's own stop timeout, unless the caller has one", async () => {
  const { engine, asked } = await openPodman('5.4.2');
  await engine.restartContainer('c1');
  await engine.restartContainer('c1', { timeoutMs: 2000 });
  expect(asked.filter(([what]) => what.endsWith('/restart')).map(([, seconds]) => seconds)).toEqual(['25', '2']);
});
