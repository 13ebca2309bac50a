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

const REMOVED = [1, 2, 3].map((id) => ({ id, container: `zkd-zk-${id}`, action: 'removed', error: null }));

describe('cluster down', () => {
  it('takes down the default ensemble without its name, and keeps the data', async () => {
    const { stdout, stderr, exitCode } = await runCommand('cluster:down', [], world);
    expect({ stdout, exitCode }).toEqual({ stdout: 'zk: down\n', exitCode: 0 });
    expect(stderr).toContain('Removing member 1 (zkd-zk-1) ...');
    expect(stderr).toMatch(/next: zkd cluster up zk\n$/);
    expect(await world.inventory()).toHaveLength(9);
  });

  it('says in its last line that --volumes has deleted the data', async () => {
    expect((await runCommand('cluster:down', ['zk', '--volumes'], world)).stdout).toBe(
      'zk: down; the data was deleted\n',
    );
  });

  it.each(['cluster:down', 'cluster:rm'])(
    '%s says that the data of an ephemeral ensemble is deleted',
    async (command) => {
      await runCommand('cluster:up', ['short', '--ephemeral', '--size', '1', '--client-port', 'auto'], world);
      expect((await runCommand(command, ['short', '--force'], world)).stdout).toMatch(/; the data was deleted\n$/);
    },
  );

  it('prints the documented JSON fields', async () => {
    const { document } = await runJson('cluster:down', ['zk', '--volumes'], world);
    expect(document).toEqual({
      cluster: 'zk',
      changed: true,
      members: REMOVED,
      volumes: [1, 2, 3].flatMap((id) => ['conf', 'data', 'datalog'].map((kind) => `zkd-zk-${id}-${kind}`)),
      kept: [],
      disconnected: [],
      dryRun: false,
      tookMs: expect.any(Number) as number,
    });
    expect(await world.inventory()).toEqual([]);
  });

  it('exits with 0 if the ensemble does not exist, and reports that on stderr', async () => {
    expect(await runCommand('cluster:down', ['other'], world)).toMatchObject({
      exitCode: 0,
      stdout: '',
      stderr: 'Nothing to do: ensemble "other" does not exist\n',
    });
    expect((await runJson('cluster:down', ['other'], world)).document).toMatchObject({
      cluster: 'other',
      changed: false,
      members: [],
      volumes: [],
      kept: [],
    });
  });

  it('removes no unnamed ensemble without a terminal', async () => {
    const other = createWorld();
    await other.up({ name: 'dev', explicitSettings: { size: 1 } });
    const before = await other.inventory();
    const { exitCode, stderr } = await runCommand('cluster:down', ['--volumes'], other);
    expect(exitCode).toBe(2);
    expect(stderr).toContain('dev');
    expect(stderr).toContain('--cluster');
    expect(await other.inventory()).toEqual(before);
    expect((await runCommand('cluster:down', [], other, { env: { ZKD_CLUSTER: 'dev' } })).exitCode).toBe(0);
    expect((await runCommand('cluster:down', ['--cluster', 'dev', '--volumes'], other)).exitCode).toBe(0);
    expect(await other.inventory()).toEqual([]);
  });

  it('exits with 12 while others use the network, and names the flag that overrides this', async () => {
    world.engine.addImage('app:1');
    await world.engine.startContainer(
      await world.engine.createContainer({ name: 'app', image: 'app:1', network: 'zkd-zk' }),
    );
    const { document, exitCode } = await runJson('cluster:down', ['zk'], world);
    expect(exitCode).toBe(12);
    expect(document).toMatchObject({
      error: { code: 'refused', details: { containers: ['app'], override: '--force' } },
    });
    expect((await runCommand('cluster:down', ['zk', '--force', '--volumes'], world)).exitCode).toBe(0);
    expect(await world.inventory()).toEqual(['container app running']);
  });

  it('exits with 9 if some resources could not be removed, and lists the removed and the failed ones', async () => {
    world.engine.failNext(
      'removeContainer',
      new ZkdError('failure', 'device is busy', { details: { reason: 'other' } }),
    );
    const { document, exitCode } = await runJson('cluster:down', ['zk'], world);
    expect(exitCode).toBe(9);
    expect(document).toMatchObject({
      error: {
        code: 'partial',
        details: { members: [{ action: 'unchanged', error: 'device is busy' }, { action: 'removed' }, {}] },
      },
    });
  });
});
