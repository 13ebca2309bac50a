/** The runner of the tests, on a real scenario. */
// @module-tag linux
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { ProcessTree } from '../../src/runtime/process/process-tree.js';
import { docker, expectNothingLeft } from '../support/scenario.js';

it('SIGTERM to npm test ends its processes, and removes the servers of its tests', async () => {
  const tree = new ProcessTree();
  // Another reporter keeps this run out of the list of failed files.
  const run = execa('npm', ['test', '--', 'test/e2e/cluster/lifecycle', '--reporter=dot'], {
    cwd: new URL('../..', import.meta.url),
    env: tree.withMark({ ZKD_KEEP_FAILED: undefined }),
    reject: false,
    // By default, execa sends SIGKILL five seconds after SIGTERM, and the clean-up can take longer.
    forceKillAfterDelay: false,
    all: true,
  });
  let ensemble = '';
  const findEnsemble = async (): Promise<string> => {
    const names = (await docker('ps', '--format', '{{.Label "zkd.cluster"}}')).split('\n');
    const pids = tree.list().map(({ pid }) => pid);
    ensemble = names.find((name) => pids.some((pid) => name.startsWith(`zkdtest-${pid}-`))) ?? '';
    return ensemble;
  };
  try {
    await expect.poll(findEnsemble, { timeout: 150_000, interval: 1000 }).not.toBe('');
    run.kill('SIGTERM');
    const { exitCode, all } = await run;
    expect(exitCode, all).toBe(143);
    expect(tree.list()).toEqual([]);
    await expectNothingLeft(ensemble);
  } finally {
    tree.kill();
  }
});
