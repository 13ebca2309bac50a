/** Tests the full life cycle of ensembles, the registry and balancers on engines other than this machine's. */
import { afterEach, expect, it } from 'vitest';
import { ENGINE_KINDS, startContainedEngine, type ContainedEngine } from '../support/machines/contained-engine.js';
import { httpServerImage } from '../support/http-server.js';
import { killUp, nth } from '../support/scenarios/killed-up.js';
import { IMAGE_3_9 } from '../support/images.js';
import { docker, status, succeed } from '../support/scenario.js';
import { startZkd, zkd } from '../support/zkd.js';

/** A busy machine needs more than the usual minute. */
const PATIENT = ['--timeout', '5m'];
const SMALL = ['--image', IMAGE_3_9, '--heap', '64m', '--tick-time', '500ms', ...PATIENT];

let engine: ContainedEngine | undefined;
afterEach(() => engine?.close());

it.each(ENGINE_KINDS)('%s supports everything that zkd needs from an engine', async (kind) => {
  const server = await httpServerImage();
  engine = await startContainedEngine(kind, [IMAGE_3_9, server, 'zkd/haproxy:2.6']);
  const name = 'life';
  // Podman has some volumes of the first member by then.
  const inTheMiddle = nth(3, /^POST \/(volumes|containers)\/create$/);
  expect(await killUp(name, inTheMiddle, SMALL)).toBeDefined();
  await succeed(['cluster', 'up', name, ...SMALL]);
  await succeed(['cluster', 'up', name, '--heap', '80m', ...PATIENT]);
  await succeed(['znode', 'create', '/kept', 'hello', '--cluster', name]);
  await succeed(['cluster', 'backup', '/dev/null', '--cluster', name]);
  await succeed(['cluster', 'restart', name, ...PATIENT]);
  await succeed(['cluster', 'stop', name, '--force']);
  await succeed(['cluster', 'start', name, ...PATIENT]);
  await succeed(['cluster', 'down', name]);
  await succeed(['cluster', 'up', name, '--heap', '96m', ...PATIENT]);
  expect(await status(name)).toMatchObject({ healthy: true, causes: [] });
  expect((await zkd(['znode', 'get', '/kept', '--cluster', name])).stdout).toBe('hello');

  const agent = startZkd(['containers', 'agent', '--cluster', name]);
  const service = ['--cluster', name, '--service', 'web', '--port', '80', '--pull', 'never'];
  // It leaves health checks to systemd, which does not run in its container.
  if (kind === 'podman 4.3') service.push('--health', 'ignore');
  await succeed(['containers', 'run', ...service, '--replicas', '2', '--wait', server]);
  const { containers } = await succeed<{ containers: { container: { state: string } }[] }>([
    ...['containers', 'ls', '--cluster', name],
  ]);
  expect(containers.map(({ container }) => container.state)).toEqual(['running', 'running']);
  await succeed(['lb', 'up', 'web', '--cluster', name, '--publish', '8080']);
  expect(await engine.beside('curl', '-sS', 'http://127.0.0.1:8080/')).toMatch(/^[0-9a-f]{12}$/);
  await docker('rm', '--force', 'web-1', 'web-2');
  await expect.poll(() => succeed(['containers', 'ls', '--cluster', name])).toMatchObject({ containers: [] });
  agent.kill('SIGTERM');
  await agent;

  await succeed(['lb', 'rm', 'web', '--force']);
  await succeed(['cluster', 'up', name, '--secure', '--yes', ...PATIENT]);
  expect((await zkd(['znode', 'get', '/kept', '--cluster', name])).stdout).toBe('hello');
  await succeed(['cluster', 'down', name, '--volumes']);
  expect(await docker('ps', '--all', '--quiet')).toBe('');
  expect(await docker('volume', 'ls', '--quiet')).toBe('');
  expect(await docker('network', 'ls', '--quiet', '--filter', 'name=zkd')).toBe('');
});
