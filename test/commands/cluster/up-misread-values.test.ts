/** Every way to pass a setting warns about a value that ZooKeeper would replace. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

async function expectOneWarning(argv: readonly string[]): Promise<void> {
  const { stderr, exitCode } = await runCommand('cluster:up', ['zk', '--size', '1', ...argv], createWorld());
  expect(exitCode).toBe(0);
  expect(stderr.match(/^Warning: .*jute\.maxbuffer.*write 4194304$/gm)).toHaveLength(1);
}

describe('cluster up with jute.maxbuffer=4M', () => {
  it.each([
    ['--set', 'jute.maxbuffer=4M'],
    ['--java-options', '-Djute.maxbuffer=4M'],
    ['--env', 'JVMFLAGS=-Djute.maxbuffer=4M'],
  ])('warns once for %s', async (flag, value) => {
    await expectOneWarning([`${flag}=${value}`]);
  });

  it.each([
    ['--file', 'set:\n  jute.maxbuffer: 4M\n'],
    ['--zoo-cfg', 'jute.maxbuffer=4M\n'],
  ])('warns once for %s', async (flag, text) => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-settings-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const file = join(folder, 'settings');
    await writeFile(file, text);
    await expectOneWarning([flag, file]);
  });
});
