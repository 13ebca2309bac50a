/** Runs all tests on a machine with another engine, shell, npm and locale, and with a user's preferences. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
/** On two slow cores, the first setup and the tests together can take more than the usual limit of an hour. */
const TIMEOUT_MS = 2 * 3_600_000;

it('all tests pass on the second machine', { timeout: TIMEOUT_MS }, async () => {
  // vitest has replaced these variables for the tests, but the setup of that machine needs the real certificates.
  const env = { ZKD_SOAK: undefined, NODE_EXTRA_CA_CERTS: process.env['CERTIFICATES_FOR_NPM'] };
  const { exitCode } = await execa('npm', ['run', 'test:second-machine'], {
    cwd: root,
    env,
    stdio: ['ignore', 'inherit', 'inherit'],
    reject: false,
  });
  expect(exitCode).toBe(0);
});
