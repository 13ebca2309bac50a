/** Runs bin/setup on an empty private engine, and builds the real images. test/e2e/setup.test.ts builds empty ones. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ENGINES, Sandbox } from '../support/machines/setup-sandbox.js';

let sandbox: Sandbox;
beforeAll(async () => {
  sandbox = await Sandbox.create();
});
afterAll(() => sandbox.destroy());
const setup = async () =>
  sandbox.setup(['--yes'], { PATH: await sandbox.pathWithout(ENGINES.filter((name) => name !== 'dockerd')) });

it('starts the engine despite the stale files of a killed one, and builds all images', async () => {
  await sandbox.leaveStaleFiles();
  expect(await setup()).toMatchObject({ exitCode: 0, stderr: '' });
  for (const [label, image, version] of [
    ['zkd.zookeeper.version', 'zkd/zookeeper:3.8', /^3\.8\.\d+$/],
    ['zkd.zookeeper.version', 'zkd/zookeeper:3.9', /^3\.9\.\d+$/],
    ['zkd.haproxy.version', 'zkd/haproxy:2.6', /^2\.6\.\d+$/],
  ] as const) {
    expect(await sandbox.docker('inspect', '--format', `{{index .Config.Labels "${label}"}}`, image)).toMatch(version);
  }
});

it('repairs a killed engine, a damaged image and missing images in one run', async () => {
  await sandbox.docker('rmi', 'zkd/zookeeper:3.8', 'zkd/haproxy:2.6');
  const layers = await sandbox.docker('inspect', '--format', '{{.GraphDriver.Data.LowerDir}}', 'zkd/zookeeper:3.9');
  const kept = await sandbox.docker('inspect', '--format', '{{.Id}}', 'zkd/zookeeper-base:bookworm');
  await sandbox.killEngine();
  await sandbox.tear(layers);

  const result = await setup();
  expect(result).toMatchObject({ exitCode: 0, stderr: '' });
  expect(result.stdout).toMatch(/^images +zkd\/zookeeper:3\.9 is broken and will be rebuilt$/m);
  for (const image of ['zkd/zookeeper:3.8', 'zkd/zookeeper:3.9', 'zkd/haproxy:2.6']) {
    expect(await sandbox.docker('create', image)).toMatch(/^[0-9a-f]{64}$/);
  }
  expect(await sandbox.docker('inspect', '--format', '{{.Id}}', 'zkd/zookeeper-base:bookworm')).toBe(kept);
});
