/** `doctor --log` on logs that real servers wrote. Neither an engine nor a server is available here. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SAMPLES_FOLDER } from '../support/logs/samples.js';
import { runCommand } from '../support/run-command.js';

const NO_ENGINE = new Error('The engine must not be opened');
const sample = (name: string): string => join(SAMPLES_FOLDER, `${name}.txt`);
const withPrefix = (prefix: string, name: string): string =>
  readFileSync(sample(name), 'utf8').replace(/^(?=.)/gm, prefix);

it('names the cause in a saved log and exits with 10, whatever ensemble a variable selects', async () => {
  const options = { env: { ZKD_CLUSTER: 'zk' } };
  const { stdout, exitCode } = await runCommand('doctor', ['--log', sample('id-not-listed')], NO_ENGINE, options);
  expect(stdout).toMatch(/^fail +log +.*peer list/);
  expect(exitCode).toBe(10);
});

it('passes the logs of a rolling restart, also with --strict', async () => {
  const files = [1, 2, 3].flatMap((id) => ['--log', sample(`healthy.rolling-restart-${id}`)]);
  const { stdout, exitCode } = await runCommand('doctor', [...files, '--strict', '--json'], NO_ENGINE);
  expect(JSON.parse(stdout)).toMatchObject({ checks: [{ id: 'log', status: 'pass' }] });
  expect(exitCode).toBe(0);
});

it('names the pod in a log of several on stdin, and ignores other programs', async () => {
  const input = [
    withPrefix('[pod/zk-0/zookeeper] ', 'healthy.rolling-restart-1'),
    withPrefix('[pod/zk-1/zookeeper] ', 'disk-full'),
    '[pod/web/nginx] open() failed: Too many open files\n',
  ].join('');
  const { stdout } = await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input });
  expect(stdout).toMatch(/^fail +log +\S*zk-1\S*: .*no space left/);
  expect(stdout).not.toMatch(/zk-0|open files/);
});

it("finds the cause in lines with Docker Desktop's prefix", async () => {
  const input = withPrefix('2024-07-04 19:23:21 ', 'port-in-use');
  expect((await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input })).stdout).toMatch(/^fail .*already in use/);
});

it('does not pass logs of two servers that were joined without prefixes', async () => {
  const input = withPrefix('', 'id-not-listed') + withPrefix('', 'healthy.rolling-restart-1');
  expect((await runCommand('doctor', ['--log', '-'], NO_ENGINE, { input })).stdout).toMatch(/^unknown .*ids 101, 1/);
});

it('names the cause when Java did not start', async () => {
  const { stdout } = await runCommand('doctor', ['--log', sample('java-options')], NO_ENGINE);
  expect(stdout).toMatch(/^fail +log +Java does not start/);
});

it.each([
  [['--log', '-'], 'does not contain any log line'],
  [['--log', sample('disk-full'), '--deep'], '--deep requires --connect or --cluster'],
])('%j is a usage error', async (argv, message) => {
  const { stderr, exitCode } = await runCommand('doctor', argv, NO_ENGINE, {
    input: 'Exception in thread "main" kafka.common.KafkaException: timed out\n',
  });
  expect(stderr).toContain(message);
  expect(exitCode).toBe(2);
});
