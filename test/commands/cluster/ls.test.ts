import { beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../support/run-command.js';

useFakeHostPorts();

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.up({ explicitSettings: { size: 1, observers: 1 } });
});

describe('cluster ls', () => {
  it('lists the ensembles as a table', async () => {
    const { stdout, stderr, exitCode } = await runCommand('cluster:ls', [], world);
    expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 });
    expect(stdout).toBe(`NAME  STATE    SIZE  RUNNING  IMAGE          CONNECT
zk    running  1     2        zookeeper:3.9  127.0.0.1:2181,127.0.0.1:2182
`);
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
