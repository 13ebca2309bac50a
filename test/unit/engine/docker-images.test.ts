/** Inspected images, against the responses of Docker and podman. */
import { expect, it, vi } from 'vitest';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { imageCalls } from '../../../src/engine/docker/images.js';
import type { DockerLink } from '../../../src/engine/docker/link.js';

it.each([
  ['Docker', undefined, false],
  ['podman', '4.3.1', undefined],
])('an answer of %s (%s) without a health check gives hasHealthCheck %s', async (_, podmanVersion, expected) => {
  const docker = new DockerClient(async () => ({ Id: 'sha256:1', Created: 0, Config: {} }), podmanVersion);
  const link = { find: (_action: string, call: (client: DockerClient) => unknown) => call(docker) };
  const image = await imageCalls(link as unknown as DockerLink, vi.fn()).findImage('app');
  expect(image).toMatchObject({ id: 'sha256:1', hasHealthCheck: expected });
});
