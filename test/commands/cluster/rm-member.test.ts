import { describe, expect, it } from 'vitest';
import { running, useRunningEnsemble, world } from '../../support/fixtures/running-ensemble.js';
import { runCommand, runJson } from '../../support/run-command.js';

useRunningEnsemble();

describe('cluster rm --member', () => {
  it('reports a threatened quorum or else running members, and suggests commands for these members only', async () => {
    const lost = await runJson('cluster:rm', ['zk', '--member', '1', '--member', '2'], world);
    expect(lost).toMatchObject({
      exitCode: 12,
      document: { error: { details: { members: [1, 2], needed: 2, override: '--force' } } },
    });
    const one = await runJson('cluster:rm', ['zk', '--member', '1'], world);
    expect(one).toMatchObject({
      exitCode: 12,
      document: {
        error: {
          details: { running: [1], override: '--force' },
          suggestions: ['zkd cluster stop zk --member 1', 'zkd cluster rm zk --member 1 --force'],
        },
      },
    });
    expect(await running()).toBe(3);
    expect((await runCommand('cluster:rm', ['zk', '--member', '1', '--member', '2', '--force'], world)).exitCode).toBe(
      0,
    );
    expect(await running()).toBe(1);
  });
});
