import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { describeCurrentProcess } from '../../../src/cluster/observe/process-owner.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';
import { FakeWatchdog } from '../../fakes/fake-watchdog.js';
import { flagsOf, loadCommand } from '../../support/commands.js';
import { runCommand, runJson } from '../../support/run-command.js';

useFakeHostPorts();

let world: World;
beforeEach(() => {
  world = createWorld();
});

describe('cluster run', () => {
  it('creates a new ensemble as up does', async () => {
    const { document, exitCode } = await runJson('cluster:run', ['ci', '--size', '1', '--ephemeral'], world);
    expect(exitCode).toBe(0);
    expect(document).toMatchObject({ changed: true, cluster: { name: 'ci', leader: 1 } });
  });

  it.each([[[]], [['ci']], [['--cluster', 'ci']]])('suggests a trace of the saved logs: %j', async (args) => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-run-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const { stderr } = await runCommand('cluster:run', [...args, '--logs', folder, '--', 'false'], world);
    expect(stderr).toContain(`the logs are in ${folder}\n`);
    expect(stderr).toContain(`To see the elections: zkd cluster trace --from-dir ${folder}\n`);
  });

  it('says in its help that a command gets free ports', async () => {
    const flags = flagsOf(await loadCommand('cluster:run'));
    expect(flags['client-port']?.summary).toContain('[default: auto with a COMMAND, ');
  });

  it('does not know --replace-host', async () => {
    expect(flagsOf(await loadCommand('cluster:run'))).not.toHaveProperty('replace-host');
    expect((await runCommand('cluster:run', ['--replace-host', 'a=b'], world)).exitCode).toBe(2);
  });

  it('exits with 4 if an ensemble of that name exists, or only its volumes', async () => {
    await world.up({ explicitSettings: { size: 1 } });
    expect(await runCommand('cluster:run', [], world)).toMatchObject({ exitCode: 4, stdout: '' });
    await world.down();
    const { document, exitCode } = await runJson('cluster:run', [], world);
    expect(exitCode).toBe(4);
    expect(document).toMatchObject({
      error: { code: 'conflict', suggestions: ['zkd cluster up zk', 'zkd cluster down zk --volumes'] },
    });
  });
});

describe('the watchdog of cluster run', () => {
  it.each([
    ['removes an ensemble with a generated name', [], [expect.stringMatching(/^run-/), undefined]],
    ['leaves an ensemble whose name the next job may use', ['ci'], [undefined]],
    ['leaves an ensemble that is kept on failure', ['--keep-on-failure'], [undefined]],
  ])('%s, and is released at the end', async (_, args, names) => {
    const watchdog = new FakeWatchdog();
    const { engine, zooKeeper } = world;
    await runCommand('cluster:run', [...args, '--size', '1', '--', 'true'], { engine, zooKeeper, watchdog });
    const ensembles = watchdog.messages.filter((message) => message.kind === 'ensemble');
    expect(ensembles.map(({ ensemble }) => ensemble?.name)).toEqual(names);
    expect(watchdog.messages).toContainEqual({ kind: 'over' });
    expect(watchdog.isClosed).toBe(true);
  });
});

describe('cluster run with a command, given an abandoned ensemble with the same name and port', () => {
  const run = (...flags: string[]): ReturnType<typeof runCommand> =>
    runCommand('cluster:run', ['zk', '--client-port', '2181', ...flags, '--', 'true'], world);

  beforeEach(async () => {
    await world.up({ owner: JSON.stringify({ ...(await describeCurrentProcess(world.engine)), pid: 2 ** 30 }) });
  });

  it.each([
    [['--dry-run'], 0, 'remove ensemble "zk", which an earlier run left'],
    [['--allow-plain'], 2, 'requires --secure'],
    [['--network', 'missing'], 3, 'does not exist'],
    [['--image', 'missing:1', '--pull', 'never'], 5, 'is not available'],
  ])('keeps the abandoned ensemble with %j', async (flags, exitCode, text) => {
    const before = await world.inventory();
    const result = await run(...flags);
    expect(result.stdout + result.stderr).toContain(text);
    expect(result.exitCode).toBe(exitCode);
    expect(await world.inventory()).toEqual(before);
  });

  it('replaces the abandoned ensemble', async () => {
    expect((await run()).exitCode).toBe(0);
    expect(await world.inventory()).toEqual([]);
  });
});
