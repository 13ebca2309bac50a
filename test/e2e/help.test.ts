/** The help flags of the built command, which starts most commands without oclif's help. */
import { expect, it } from 'vitest';
import { zkd } from '../support/zkd.js';

it('--help-all adds the variables, each with its topic, to what --help shows', async () => {
  const short = await zkd(['znode', 'create', '--help']);
  expect(short.stdout).toContain('--ephemeral');
  expect(short.stdout).not.toContain('ZKD_ZNODE_EPHEMERAL');
  for (const words of [
    ['znode', 'create'],
    ['help', 'znode', 'create'],
  ]) {
    const { stdout, exitCode } = await zkd([...words, '--help-all']);
    expect([exitCode, stdout.includes('[$ZKD_ZNODE_EPHEMERAL]')]).toEqual([0, true]);
    expect(stdout).not.toContain('ZKD_EPHEMERAL');
  }
});
