/** Tests a balancer on podman, which has another name server. The short form is test/e2e/lb/addresses.test.ts. */
import { afterEach, expect, it } from 'vitest';
import { httpServerImage } from '../support/http-server.js';
import { ENGINE_KINDS, startContainedEngine, type ContainedEngine } from '../support/machines/contained-engine.js';
import { docker, IMAGE, succeed } from '../support/scenario.js';

const PATIENT = { timeout: 60_000 };

let engine: ContainedEngine | undefined;
afterEach(() => engine?.close());

const PODMAN_KINDS = ENGINE_KINDS.filter((kind) => kind.includes('podman'));

it.each(PODMAN_KINDS)('a balancer on %s follows a container without an agent', async (kind) => {
  const image = await httpServerImage();
  const started = await startContainedEngine(kind, [IMAGE, image, 'zkd/haproxy:2.6']);
  engine = started;
  await succeed(['cluster', 'up', 'zk', '--image', IMAGE, '--heap', '64m', '--size', '1', '--timeout', '5m']);
  const serve = (name: string) =>
    docker('run', '--detach', '--name', name, '--network', 'zkd-zk', '--env', `NAME=${name}`, image);
  await serve('shop');
  await succeed([
    'containers',
    'register',
    'shop',
    '--service',
    'shop',
    '--port',
    '80',
    '--persistent',
    '--cluster',
    'zk',
  ]);
  await succeed(['lb', 'up', 'shop', '--cluster', 'zk', '--publish', '8080', '--no-agent']);
  const answer = (): Promise<string> => started.beside('curl', '-sS', 'http://127.0.0.1:8080/').catch(() => 'none');
  expect(await answer()).toBe('shop');

  await docker('kill', 'shop');
  const isDropped = async (): Promise<boolean> => {
    const { balancers } = await succeed<{ balancers: { failedChecks: { status: string }[] }[] }>(['lb', 'ls']);
    return balancers[0]?.failedChecks[0]?.status === 'NOADDR';
  };
  await expect.poll(isDropped, PATIENT).toBe(true);
  await serve('admin');
  await docker('start', 'shop');
  await expect.poll(answer, PATIENT).toBe('shop');

  // After a start, HAProxy has no address but that from the name server.
  await docker('restart', '--time', '0', 'zkd-lb-shop');
  await expect.poll(answer, PATIENT).toBe('shop');
});
