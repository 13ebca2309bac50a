import { mkdtemp, readdir, readFile, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { readEnvironment } from '../../../src/cluster/index.js';
import { ZkdError } from '../../../src/errors.js';
import { FakeAgentProcesses } from '../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let world: World;
let agents: FakeAgentProcesses;
let env: { XDG_STATE_HOME: string; ZKD_AUTH?: string };
beforeEach(async () => {
  world = createWorld();
  agents = new FakeAgentProcesses();
  await world.up();
  const folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
  env = { XDG_STATE_HOME: folder };
  return () => rm(folder, { recursive: true });
});

const detach = (...argv: string[]) => runJson('containers:agent', ['--detach', ...argv], world, { env, agents });
const stop = (...argv: string[]) => runJson('containers:agent', ['--stop', ...argv], world, { env, agents });
const down = (...argv: string[]) => runCommand('cluster:down', ['zk', ...argv], world, { env, agents });
const running = (): number[] => [...agents.running];
const stateFileOf = ({ logFile }: Record<string, unknown>): string => String(logFile).replace(/log$/, 'json');
const byAddress = async (): Promise<string[]> => ['--connect', (await readEnvironment(world.engine, 'zk')).ZKD_CONNECT];
const addEnsemble = () => world.up({ name: 'other', explicitSettings: { clientPort: 'auto' } });

function breakEngine(): void {
  for (const method of ['identify', 'listContainers', 'listVolumes'] as const)
    vi.spyOn(world.engine, method).mockRejectedValue(new ZkdError('engine-unavailable', 'The engine is down'));
}

it.each([
  ['--detach', detach],
  ['--stop', stop],
])('containers agent %s names a state folder that it cannot read', async (_, run) => {
  // Unlike missing permissions, a loop of links also stops root.
  await symlink('zkd', join(env.XDG_STATE_HOME, 'zkd'));
  const { document } = await run();
  expect(document['error']).toMatchObject({
    message: expect.stringContaining(`"${env.XDG_STATE_HOME}/zkd/agents"`) as string,
    suggestions: [expect.stringContaining('XDG_STATE_HOME')],
  });
});

describe('containers agent --detach', () => {
  it('starts one agent, however often and in whichever way its ensemble is selected', async () => {
    const results = await Promise.all([detach(), detach('--cluster', 'zk', '--quiet'), detach(...(await byAddress()))]);
    expect(results.map(({ document }) => document['pid'])).toEqual([101, 101, 101]);
    expect(results.filter(({ document }) => document['changed'])).toHaveLength(1);
    expect(running()).toEqual([101]);
  });

  it('names the flags that differ, and leaves the running agent alone', async () => {
    await detach('--explicit', '--root', '/apps');
    const { exitCode, document } = await detach('--root', '/apps');
    expect([exitCode, running()]).toEqual([4, [101]]);
    expect(document['error']).toMatchObject({
      details: { flags: ['--explicit'] },
      suggestions: [expect.stringMatching(/agent --stop.* --root \/apps/)],
    });
  });

  it('replaces the agent of an earlier ensemble with the same name', async () => {
    await detach('--explicit');
    await world.down({ volumes: true });
    await world.up();
    await detach();
    expect(running()).toEqual([102]);
  });

  it('fails if the agent exits without a report', async () => {
    agents.onStart = async () => undefined;
    expect((await detach()).exitCode).toBe(1);
  });

  it('leaves no agent if it is interrupted', async () => {
    const signal = signalsFromNow();
    agents.onStart = () => new Promise(() => signal('SIGINT'));
    expect([(await detach()).exitCode, running()]).toEqual([130, []]);
  });

  it.each([
    ['--dry-run', 0],
    ['--once', 2],
    ['--stop', 2],
    ['--cluster=missing', 3],
  ])('starts nothing with %s', async (flag, exitCode) => {
    expect([(await detach(flag)).exitCode, running()]).toEqual([exitCode, []]);
  });

  it('stores no credential', async () => {
    env.ZKD_AUTH = 'digest:app:s3cret';
    const { document } = await detach('--connect', 'zk1:2181', '--via-command', 'tunnel --token s3cret %h %p');
    expect(await readFile(stateFileOf(document), 'utf8')).not.toContain('s3cret');
  });

  it('removes the state and the old log of a killed agent, but not those of a running one', async () => {
    const { document: killed } = await detach('--root', '/killed');
    const { document: idle } = await detach('--root', '/idle');
    for (const { logFile } of [killed, idle]) {
      await writeFile(String(logFile), '');
      await utimes(String(logFile), 0, 0);
    }
    agents.running.delete(101);
    const { document } = await detach();
    const expected = [String(idle['logFile']), stateFileOf(idle), stateFileOf(document)].map((file) => basename(file));
    expect((await readdir(join(env.XDG_STATE_HOME, 'zkd/agents'))).sort()).toEqual(expected.sort());
  });

  it('refuses the state of a newer zkd, which does not prevent cluster down', async () => {
    await writeFile(stateFileOf((await detach()).document), '{"version":3}');
    expect([(await detach()).exitCode, (await down('--volumes')).exitCode]).toEqual([12, 0]);
  });
});

describe('containers agent --stop', () => {
  beforeEach(async () => {
    await detach();
  });

  it('ends only the agent of the selected target and root', async () => {
    await addEnsemble();
    await detach('--cluster', 'other');
    await detach('--cluster', 'zk', '--root', '/apps');
    await detach('--connect', 'zk1:2181');
    await detach('--connect', 'zk1:2181/chroot');
    expect((await stop()).exitCode).toBe(2);
    expect((await stop('--cluster', 'zk')).document).toMatchObject({ changed: true, stopped: [{ pid: 101 }] });
    await stop('--connect', 'zk1:2181');
    expect(running()).toEqual([102, 103, 105]);
  });

  it('leaves the agent of another engine alone, as does cluster down', async () => {
    vi.spyOn(world.engine, 'identify').mockResolvedValue({ id: 'second', name: 'second' });
    Object.assign(world.engine, { endpoint: { ...world.engine.endpoint, url: 'unix:///second.sock' } });
    expect([(await stop()).exitCode, (await down('--volumes')).exitCode, running()]).toEqual([0, 0, [101]]);
  });

  it.each([
    ['the ensemble is stopped', () => world.stop()],
    ['the ensemble is gone', () => world.down({ volumes: true })],
    ['the engine is down', async () => breakEngine()],
  ])('succeeds twice if %s', async (_, prepare) => {
    await prepare();
    expect([(await stop()).exitCode, running()]).toEqual([0, []]);
    expect(await stop()).toMatchObject({ exitCode: 0, document: { changed: false } });
  });

  it('finds the agent by the addresses of a stopped ensemble', async () => {
    await world.stop();
    await stop(...(await byAddress()));
    expect(running()).toEqual([]);
  });

  it('does not guess the ensemble while the engine is down', async () => {
    await addEnsemble();
    await detach('--cluster', 'other');
    breakEngine();
    expect([(await stop()).exitCode, running()]).toEqual([2, [101, 102]]);
  });

  it('leaves a process alone that has the same pid and start time after a reboot', async () => {
    Object.assign(agents.space, { boot: 'next' });
    expect([(await stop()).exitCode, running()]).toEqual([0, [101]]);
  });

  it('only names the agent in a dry run', async () => {
    expect((await stop('--dry-run')).document).toMatchObject({ dryRun: true, stopped: [{ pid: 101 }] });
    expect(running()).toEqual([101]);
  });
});

it('cluster down ends the agents of its ensemble only when it removes the data', async () => {
  await detach();
  await addEnsemble();
  await detach('--cluster', 'other');
  expect((await down('--volumes', '--dry-run')).stderr).toContain('(process 101) would exit');
  expect((await down()).stderr).toContain('(process 101) keeps running');
  expect(running()).toEqual([101, 102]);
  expect((await down('--volumes')).stderr).toContain('(process 101) has exited');
  expect(running()).toEqual([102]);
});
