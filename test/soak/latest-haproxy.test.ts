/** The stories of balancers once more, with the latest HAProxy that Debian has. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const image = 'zkdtest/haproxy:latest';
const build = fileURLToPath(new URL('../../bin/images/haproxy/build', import.meta.url));
await execa(build, [image, 'sid']);
process.env['ZKD_TEST_HAPROXY'] = image;

it('this is a later release than the short tests have', async () => {
  const { stdout } = await execa('docker', ['run', '--rm', image, 'haproxy', '-v']);
  expect(stdout).toMatch(/^HAProxy version [3-9]/);
});

await import('../e2e/lb/lifecycle.test.js');
await import('../e2e/lb/clients.test.js');
await import('../e2e/lb/certificate.test.js');
await import('../e2e/lb/changes.test.js');
// The ensemble is stopped for a while, and the sessions of all these files expire.
await import('./lb-without-registry.test.js');
