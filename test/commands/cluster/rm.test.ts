import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../support/run-command.js';

useFakeHostPorts();

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.up();
});

describe('cluster rm', () => {
  it('exits with 12 for running members, and removes nothing', async () => {
    const { document, exitCode } = await runJson('cluster:rm', ['zk'], world);
    expect(exitCode).toBe(12);
    expect(document).toMatchObject({
      error: { code: 'refused', details: { running: [1, 2, 3], override: '--force' } },
    });
    expect(await world.engine.listContainers({})).toHaveLength(3);
  });

  it('takes -f for --force', async () => {
    expect(await runCommand('cluster:rm', ['-f', 'zk'], world)).toMatchObject({ exitCode: 0 });
    expect(await world.engine.listContainers({})).toEqual([]);
  });

  it('names the member of an ephemeral ensemble whose data was deleted', async () => {
    await runCommand('cluster:up', ['short', '--ephemeral', '--client-port', 'auto'], world);
    const { stdout } = await runCommand('cluster:rm', ['short', '--member', '2', '--force'], world);
    expect(stdout).toBe('short: removed zkd-short-2; the data of member 2 was deleted\n');
  });

  it('names the members whose volumes were removed, including one without a container', async () => {
    await runCommand('cluster:rm', ['zk', '--member', '1', '--force'], world);
    const members = ['--member', '1', '--member', '3', '--member', '9', '--missing-ok'];
    const { stdout } = await runCommand('cluster:rm', ['zk', ...members, '--volumes', '--force'], world);
    expect(stdout).toMatch(/; the data of members 1, 3 was deleted\n$/);
  });

  it('removes the members that --member selects', async () => {
    const { stdout, exitCode } = await runCommand('cluster:rm', ['--member', '1', '--member', '3', '--force'], world);
    expect({ stdout, exitCode }).toEqual({ stdout: 'zk: removed zkd-zk-1, zkd-zk-3\n', exitCode: 0 });
    const { document } = await runJson('cluster:rm', ['zk', '--member', '2', '--force', '--volumes'], world);
    expect(document).toMatchObject({
      cluster: 'zk',
      changed: true,
      members: [{ id: 2, container: 'zkd-zk-2', action: 'removed', error: null }],
      volumes: ['zkd-zk-2-conf', 'zkd-zk-2-data', 'zkd-zk-2-datalog'],
    });
  });

  it('exits with 3 for a missing member or ensemble, and with 2 for an invalid member id', async () => {
    expect((await runCommand('cluster:rm', ['--member', '4', '--force'], world)).exitCode).toBe(3);
    expect((await runCommand('cluster:rm', ['other'], world)).exitCode).toBe(3);
    for (const wrong of ['0', '-1', 'one', '1.5'])
      expect((await runCommand('cluster:rm', ['--member', wrong], world)).exitCode).toBe(2);
    expect(await world.engine.listContainers({})).toHaveLength(3);
  });
});
