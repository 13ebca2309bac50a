import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../support/run-command.js';

useFakeHostPorts();

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.up();
});

const actions = (action: string) => [1, 2, 3].map((id) => ({ id, container: `zkd-zk-${id}`, action, error: null }));
const document = (action: string, changed: boolean) => ({
  cluster: 'zk',
  changed,
  members: actions(action),
  volumes: [],
  tookMs: expect.any(Number) as number,
});
const running = async (): Promise<number> =>
  (await world.inventory()).filter((line) => line.endsWith(' running')).length;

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

  it('has no variable for --force', async () => {
    const env = { ZKD_FORCE: '1', ZKD_MEMBER: '1' };
    expect((await runCommand('cluster:stop', [], world, { env })).exitCode).toBe(0);
    expect((await runCommand('cluster:stop', ['--member', '2'], world, { env })).exitCode).toBe(12);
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

describe('cluster start', () => {
  it('starts the members, waits, and suggests the next command', async () => {
    await world.stop();
    const { stdout, stderr, exitCode } = await runCommand('cluster:start', [], world);
    expect({ stdout, exitCode }).toEqual({ stdout: 'zk: started zkd-zk-1, zkd-zk-2, zkd-zk-3\n', exitCode: 0 });
    expect(stderr).toContain('Starting member 1 (exited with code 143) ...');
    expect(stderr).toContain('Waiting until the ensemble is ready ...');
    expect(stderr).toMatch(/next: zkd cluster status zk\n$/);
    expect((await runCommand('cluster:start', [], world)).stdout).toBe('zk: nothing to start\n');
  });

  it('prints the documented JSON fields, with or without a change', async () => {
    await world.stop();
    expect((await runJson('cluster:start', ['zk'], world)).document).toEqual(document('started', true));
    expect((await runJson('cluster:start', ['zk'], world)).document).toEqual(document('unchanged', false));
  });

  it('exits with 7 and the causes after a timeout from a flag or variable, except with --no-wait', async () => {
    await world.stop();
    world.zooKeeper.setMisbehaviour('zkd-zk-2', { probeFailure: 'silent' });
    expect(await runJson('cluster:start', ['--timeout', '200ms'], world)).toMatchObject({
      exitCode: 7,
      document: {
        error: {
          code: 'timeout',
          details: { causes: expect.arrayContaining([expect.objectContaining({ member: 2 })]) as unknown },
        },
      },
    });
    const { stderr, stdout, exitCode } = await runCommand('cluster:start', [], world, {
      env: { ZKD_TIMEOUT: '200ms' },
    });
    expect({ stdout, exitCode }).toEqual({ stdout: '', exitCode: 7 });
    expect(stderr).toContain('member 2: it does not respond on its client port');
    expect((await runCommand('cluster:start', ['--no-wait'], world)).exitCode).toBe(0);
  });

  it('exits with 3 and suggests up for a missing container, and with 12 for one that was never started', async () => {
    const { spec } = world.engine.container('zkd-zk-2');
    await world.engine.removeContainer('zkd-zk-2', { force: true });
    expect(await runJson('cluster:start', [], world)).toMatchObject({
      exitCode: 3,
      document: { error: { code: 'not-found', suggestions: ['zkd cluster up zk'] } },
    });
    await world.engine.createContainer(spec);
    expect(await runJson('cluster:start', [], world)).toMatchObject({
      exitCode: 12,
      document: { error: { code: 'refused', suggestions: ['zkd cluster up zk'] } },
    });
  });
});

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
