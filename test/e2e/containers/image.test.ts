/** The container image of zkd, and the compose file of the manual that runs an agent in it. */
// @module-tag bridge
// @module-tag apt
// @module-tag compose
// @module-tag gcc
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { COMPOSE } from '../../support/machines/machine.js';
import { registryScenario } from '../../support/scenarios/registry.js';
import { docker, useEnsembles } from '../../support/scenario.js';
import { useZkdImage } from '../../support/machines/zkd-image.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const ensembles = useEnsembles();
const image = useZkdImage();

it('runs the agent of the compose file in the manual, as an ordinary user', async () => {
  const { cluster } = await ensembles.share();
  const session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  const { serve, waitForRegistered } = registryScenario({
    ensembles,
    cluster,
    session: () => session,
    topic: 'docker',
  });

  const manual = await readFile(join(root, 'docs/registry.md'), 'utf8');
  const [, file = ''] = /```yaml\n(# compose\.yaml\n.*?)```/s.exec(manual) ?? [];
  const folder = await mkdtemp(join(tmpdir(), 'zkd-compose-'));
  // The image and the ensemble have other names here.
  await writeFile(
    join(folder, 'compose.yaml'),
    file
      .replace('image: zkd', `image: ${image}`)
      .replace('ZKD_CLUSTER: zk', `ZKD_CLUSTER: ${cluster.name}`)
      .replaceAll('zkd-zk', `zkd-${cluster.name}`),
  );
  const compose = (...args: string[]) =>
    execa(COMPOSE, ['--project-name', `${cluster.name}-agent`, ...args], { cwd: folder });
  ensembles.defer(async () => {
    await compose('down', '--timeout', '5');
    await rm(folder, { recursive: true });
  });
  await compose('up', '--detach');

  await waitForRegistered(await serve('a', '--label', 'zkd.service=web'));
  const agent = (await compose('ps', '--quiet')).stdout;
  const user = await docker('exec', agent, 'stat', '--format', '%u', '/proc/1');
  expect(user).toBe('1000');
});

it('runs for a user that the image does not know, and without an engine', async () => {
  expect(await docker('run', '--rm', '--user', '4711:4711', image, 'cluster', '--help')).toContain('cluster up');
  expect(await docker('run', '--rm', image, '--version')).toMatch(/^zkd\//);
});
