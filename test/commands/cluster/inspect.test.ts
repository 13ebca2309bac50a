import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import type { ExplicitSettings } from '../../../src/cluster/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let file: string;
beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-inspect-'));
  file = join(folder, 'zkd.yaml');
  return () => rm(folder, { recursive: true });
});

async function worldWith(explicitSettings: ExplicitSettings): Promise<World> {
  const world = createWorld();
  await world.up({ explicitSettings, timeoutMs: 20_000 });
  return world;
}

const inspect = (world: World) => runCommand('cluster:inspect', ['zk'], world);

describe('cluster inspect', () => {
  it.each<ExplicitSettings>([
    {},
    { size: 1, growable: true, ephemeral: true, restart: 'no', clientPort: 3000, subnet: '172.30.0.0/24' },
    { observers: 1, heapBytes: 100 * 1024 ** 2 + 1024, memoryBytes: 1024 ** 3, cpus: 0.5, tickTimeMs: 500 },
    { size: 1, secure: true, tlsName: ['*.example.org', '::1'], alias: ['zk', 'zookeeper'] },
    { size: 1, javaOptions: '-Xlog:gc -Da=#b', set: { snapCount: '007', 'a.b': 'x: "y" # z', c: 'null', d: '~' } },
  ])(
    'prints a file for %j that changes nothing, and that recreates the ensemble elsewhere',
    async (explicitSettings) => {
      const world = await worldWith(explicitSettings);
      const { stdout, stderr } = await inspect(world);
      expect(stderr).toBe('');
      await writeFile(file, stdout);
      expect((await runJson('cluster:up', ['--file', file], world)).document).toMatchObject({ changed: false });
      const elsewhere = createWorld();
      expect(await runCommand('cluster:up', ['--file', file], elsewhere)).toMatchObject({ exitCode: 0 });
      expect((await inspect(elsewhere)).stdout).toBe(stdout);
    },
  );

  it('shows defaults, the chosen port and what zkd writes into zoo.cfg, but not the digest', async () => {
    const world = await worldWith({ size: 1 });
    const { stdout } = await inspect(world);
    expect(parse(stdout)).toMatchObject({ name: 'zk', size: 1, heap: '256m', clientPort: 2181, set: {} });
    expect(stdout).toContain('# connect: 127.0.0.1:2181\n');
    expect(stdout).toContain('#   autopurge.purgeInterval=1\n');
    const { document } = await runJson('cluster:inspect', [], world);
    expect(document).toMatchObject({ settings: { heapBytes: 256 * 1024 ** 2 }, zooCfg: { initLimit: '10' } });
    expect(stdout + JSON.stringify(document)).not.toMatch(/super/i);
  });

  it('shows the size after a resize, also while the ensemble is down', async () => {
    const world = await worldWith({});
    await world.up({ explicitSettings: { size: 5 }, timeoutMs: 20_000 });
    await world.down();
    expect(parse((await inspect(world)).stdout)).toMatchObject({ size: 5 });
  });

  it('comments out a value that a file cannot contain, and warns', async () => {
    const world = await worldWith({ size: 1, set: { a: '${HOME}' } });
    const { stdout, stderr } = await inspect(world);
    expect(stderr).toContain('"a" is commented out');
    await writeFile(file, stdout);
    expect((await runJson('cluster:up', ['--file', file], world)).document).toMatchObject({ changed: false });
  });

  it('warns if some members do not have the settings yet', async () => {
    const world = await worldWith({});
    world.zooKeeper.crashWhere((zooCfg) => zooCfg.includes('snapCount'));
    await expect(world.up({ explicitSettings: { set: { snapCount: '5' } } })).rejects.toThrow();
    expect((await inspect(world)).stderr).toContain('has not reached members 2, 3');
  });

  it('prints a file whose name ZKD_CLUSTER overrides, and up then warns', async () => {
    const world = await worldWith({ size: 1 });
    await writeFile(file, (await inspect(world)).stdout.replace('name: zk', 'name: second'));
    const { stderr } = await runCommand('cluster:up', ['--file', file], world, { env: { ZKD_CLUSTER: 'zk' } });
    expect(stderr).toContain('ZKD_CLUSTER selects ensemble "zk", so the name "second"');
  });

  it('exits with 3 for an ensemble that does not exist', async () => {
    expect((await inspect(createWorld())).exitCode).toBe(3);
  });
});
