import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { document, running, useRunningEnsemble, world } from '../../support/fixtures/running-ensemble.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../support/run-command.js';

useRunningEnsemble();

describe('cluster stop', () => {
  it('prints what it stopped, and suggests the next command', async () => {
    const { stdout, stderr, exitCode } = await runCommand('cluster:stop', ['zk'], world);
    expect({ stdout, exitCode }).toEqual({ stdout: 'zk: stopped zkd-zk-1, zkd-zk-2, zkd-zk-3\n', exitCode: 0 });
    expect(stderr).toContain('Stopping member 1 (zkd-zk-1) ...');
    expect(stderr).toMatch(/next: zkd cluster start zk\n$/);
    expect(await runCommand('cluster:stop', ['zk'], world)).toMatchObject({
      stdout: 'zk: nothing to stop\n',
      stderr: '',
      exitCode: 0,
    });
  });

  it('prints the documented JSON fields', async () => {
    expect((await runJson('cluster:stop', [], world)).document).toEqual(document('stopped', true));
    expect((await runJson('cluster:stop', [], world)).document).toEqual(document('unchanged', false));
  });

  it('exits with 12 if stopping the members would lose the quorum, unless --force is set', async () => {
    const argv = ['zk', '--member', '1', '--member', '2'];
    const refused = await runJson('cluster:stop', argv, world);
    expect(refused).toMatchObject({
      exitCode: 12,
      document: {
        error: { code: 'refused', details: { members: [1, 2], serving: [1, 2, 3], needed: 2, override: '--force' } },
      },
    });
    expect(await running()).toBe(3);
    const { stderr } = await runCommand('cluster:stop', argv, world);
    expect(stderr).toMatch(/^Try: +zkd cluster status zk\n.*same command with --force$/m);
    expect((await runCommand('cluster:stop', [...argv, '--force'], world)).exitCode).toBe(0);
    expect(await running()).toBe(1);
  });

  it('stops no unnamed ensemble without a terminal', async () => {
    const other = createWorld();
    await other.up({ name: 'dev', explicitSettings: { size: 1 } });
    const { exitCode, stderr } = await runCommand('cluster:stop', [], other);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('--cluster');
    expect(other.engine.container('zkd-dev-1').state).toBe('running');
    expect((await runCommand('cluster:stop', [], other, { env: { ZKD_CLUSTER: 'dev' } })).exitCode).toBe(0);
  });

  it('exits with 9 if some members could not be stopped, and lists the stopped and the failed ones', async () => {
    world.engine.failNext('stopContainer', new ZkdError('failure', 'device is busy', { details: { reason: 'other' } }));
    const { exitCode, document: failed } = await runJson('cluster:stop', ['zk'], world);
    expect(exitCode).toBe(9);
    expect(failed).toMatchObject({
      error: {
        code: 'partial',
        details: { members: [{ action: 'unchanged', error: 'device is busy' }, { action: 'stopped' }, {}] },
      },
    });
  });

  it('exits with 3 for a missing member or ensemble, and with 2 for an invalid member id', async () => {
    expect((await runCommand('cluster:stop', ['other'], world)).exitCode).toBe(3);
    expect((await runCommand('cluster:stop', ['--member', '4'], world)).exitCode).toBe(3);
    expect((await runCommand('cluster:stop', ['--member', 'one'], world)).exitCode).toBe(2);
    expect(await running()).toBe(3);
  });
});
