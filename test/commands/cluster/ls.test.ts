import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../support/run-command.js';

useFakeHostPorts();

const DAY_MS = 86_400_000;

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.up({ explicitSettings: { size: 1, observers: 1 } });
});

describe('cluster ls', () => {
  it('lists the ensembles as a table', async () => {
    const { stdout, stderr, exitCode } = await runCommand('cluster:ls', [], world);
    expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 });
    expect(stdout.replace(/\d+s$/m, '0s'))
      .toBe(`NAME  STATE    SIZE  RUNNING  IMAGE          CONNECT                        AGE
zk    running  1     2        zookeeper:3.9  127.0.0.1:2181,127.0.0.1:2182  0s
`);
  });

  it("counts the age from an ensemble's own oldest volume, even if its containers are newer or gone", async () => {
    vi.setSystemTime(Date.now() + 3.5 * DAY_MS);
    onTestFinished(() => void vi.useRealTimers());
    const listAges = async () => (await runCommand('cluster:ls', [], world)).stdout.match(/(?<= )\d+[sd]\b/g);
    await world.down();
    expect(await listAges()).toEqual(['3d']);
    await world.up({});
    await world.up({ name: 'dev', explicitSettings: { size: 1 } });
    expect(await listAges()).toEqual(['0s', '3d']);
  });

  it('tells an ensemble with only volumes from a stopped one, and keeps its state in JSON', async () => {
    await world.down();
    await world.up({ name: 'dev', explicitSettings: { size: 1 } });
    await runCommand('cluster:stop', ['dev'], world);
    const { stdout } = await runCommand('cluster:ls', [], world);
    expect(stdout).toMatch(/^dev +stopped .*\ds\nzk +down .* only its volumes are left$/m);
    expect((await runJson('cluster:ls', [], world)).document).toMatchObject({
      clusters: [
        { name: 'dev', state: 'stopped' },
        { name: 'zk', state: 'down' },
      ],
    });
  });

  it('prints the JSON document', async () => {
    const document = {
      clusters: [
        {
          name: 'zk',
          size: 1,
          running: 2,
          image: 'zookeeper:3.9',
          connect: '127.0.0.1:2181,127.0.0.1:2182',
          state: 'running',
          createdAt: expect.stringMatching(/^\d{4}-\S+Z$/) as string,
        },
      ],
    };
    expect((await runJson('cluster:ls', [], world)).document).toEqual(document);
    expect(JSON.parse((await runCommand('cluster:ls', ['--output', 'json'], world)).stdout)).toEqual(document);
    expect(parse((await runCommand('cluster:ls', ['-o', 'yaml'], world)).stdout)).toEqual(document);
  });

  it('prints only the JSON document with --json, regardless of --output', async () => {
    for (const format of ['name', 'yaml', 'json', 'wide']) {
      expect((await runJson('cluster:ls', ['--output', format], world)).document).toHaveProperty('clusters');
    }
  });

  it('prints only names with -o name, and nothing if there are no ensembles', async () => {
    await world.up({ name: 'dev', explicitSettings: { size: 1 } });
    expect((await runCommand('cluster:ls', ['-o', 'name'], world)).stdout).toBe('dev\nzk\n');
    expect((await runCommand('cluster:ls', ['-o', 'name'], createWorld())).stdout).toBe('');
    expect(await runJson('cluster:ls', [], createWorld())).toMatchObject({ exitCode: 0, document: { clusters: [] } });
  });
});
