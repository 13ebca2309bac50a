/** Repeats the balancer tests with the latest HAProxy that Debian has. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const image = 'zkdtest/haproxy:latest';
const build = fileURLToPath(new URL('../../bin/images/haproxy/build', import.meta.url));
await execa(build, [image, 'sid']);
process.env['ZKD_TEST_HAPROXY'] = image;

it('the image has a later release of HAProxy than the short tests use', async () => {
  const { stdout } = await execa('docker', ['run', '--rm', image, 'haproxy', '-v']);
  expect(stdout).toMatch(/^HAProxy version [3-9]/);
});

await import('../e2e/lb/lifecycle.test.js');
await import('../e2e/lb/clients.test.js');
await import('../e2e/lb/certificate.test.js');
await import('../e2e/lb/changes.test.js');
await import('../e2e/lb/addresses.test.js');
// This file comes last, because it stops the ensemble, and the sessions of all the others expire.
await import('./lb-without-registry.test.js');
