/** Tests when the commands start an agent by themselves, and what they pass to it. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { agentLeasePath } from '../../../../src/services/registry/index.js';
import { FakeAgentProcesses } from '../../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createReplicaWorld, type ReplicaWorld } from '../../../support/worlds/replica-world.js';

useFakeHostPorts();

const RUN = 'containers:run web:1 --service web --port 80';
const STARTED = 'Started an agent for ensemble "zk" in the background (process 101)\n';
const START_CLUSTER = /No agent is running.*: zkd cluster start zk$/m;
const NO_AGENT = /No agent is running.*: zkd containers agent --explicit --detach --filter network=zkd-zk/;

let world: ReplicaWorld;
let agents: FakeAgentProcesses;
let folder: string;
beforeEach(async () => {
  world = await createReplicaWorld(1);
  agents = new FakeAgentProcesses();
  folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
  return () => rm(folder, { recursive: true });
});

const run = (line: string, env: Record<string, string> = {}) =>
  world.run(line, { agents, env: { XDG_STATE_HOME: folder, ...env } });

/** Gives the lease to the first agent that the test has started. */
async function putLease(details: object): Promise<void> {
  const leasePath = agentLeasePath((await world.engine.identify()).id, '/docker');
  world.znodes.put(`${leasePath}/turn-0000000000`, {
    data: JSON.stringify({ host: hostname(), pid: 101, ...details }),
  });
}

describe.each([
  RUN,
  'containers:restart web --timeout 50ms',
  'containers:rollout web --env A=1 --timeout 50ms',
  'config:sync shop --service web --path /app.env --restart --timeout 50ms',
  'lb:up web --image haproxy:2.6',
  'cluster:up zk',
  'cluster:start zk',
])('%s', (line) => {
  beforeEach(async () => {
    await world.succeed('config:set shop/color blue');
  });

  it('starts an agent, and says so', async () => {
    expect((await run(line)).stderr).toContain(STARTED);
    expect(agents.started).toHaveLength(1);
  });

  it('suggests an agent for the ensemble instead with --no-agent', async () => {
    expect((await run(`${line} --no-agent`)).stderr).toMatch(START_CLUSTER);
    expect(agents.started).toEqual([]);
  });
});

describe('no agent is started', () => {
  it.each([
    ['in a dry run', `${RUN} --dry-run`],
    ['in a dry run of cluster up', 'cluster:up zk --dry-run'],
    ['for a job', 'containers:run --rm web:1 --dry-run'],
    ['for a ZooKeeper that zkd does not manage', `${RUN} --name other --connect other:2181 --network zkd-zk`],
    ['for an ensemble without services', 'cluster:up other --size 1 --client-port auto'],
  ])('%s', async (_, line) => {
    expect(await run(line)).toMatchObject({ exitCode: 0 });
    expect(agents.started).toEqual([]);
  });

  it.each([
    'lb:up web --connect zkd-zk-1:2181',
    'containers:restart typo',
    'containers:rollout typo --env A=1',
    'config:sync shop --service typo --path /app.env --restart',
  ])('if "%s" is rejected', async (line) => {
    await world.succeed('config:set shop/color blue');
    expect((await run(line)).exitCode).not.toBe(0);
    expect(agents.started).toEqual([]);
  });

  it("if zkd is a container's main process", async () => {
    agents.isMainProcess = () => true;
    expect((await run(RUN)).stderr).toMatch(NO_AGENT);
    expect(agents.started).toEqual([]);
  });

  it("while the user's agent runs", async () => {
    await world.keepRegistered();
    expect((await run(RUN)).stderr).not.toContain('agent');
    expect(agents.started).toEqual([]);
  });
});

it('a restart starts the agent first if only that can tell whether a container belongs to the registry', async () => {
  await world.start('manual', { 'zkd.service': 'api', 'zkd.port': '80' });
  await run('containers:restart api --timeout 50ms');
  expect(agents.started).toHaveLength(1);
});

describe.each(['cluster:up zk', 'cluster:start zk'])('%s starts an agent', (line) => {
  beforeEach(() => world.engine.stopContainer('web-1'));

  it('for a replica that was created with a connection string', async () => {
    await world.succeed(`${RUN} --name app --connect zkd-zk-1:2181 --network zkd-zk`);
    expect((await run(line)).stderr).toContain(STARTED);
  });

  it('for a chroot, at the address that this machine reaches', async () => {
    await world.succeed(`${RUN} --name app --connect zkd-zk-1:2181/app --network zkd-zk`);
    await run(line);
    expect(agents.started.map(({ env }) => env['ZKD_CONNECT'])).toEqual(['127.0.0.1:2181/app']);
  });

  it('for the root of a balancer without replicas', async () => {
    await world.succeed('lb:up web --image haproxy:2.6 --root /apps');
    await run(line);
    expect(agents.started.map(({ argv }) => argv)).toEqual([expect.arrayContaining(['--root=/apps'])]);
  });
});

describe('an automatic agent', () => {
  it('gets the address that this machine reaches instead of the internal one with a chroot', async () => {
    await run(`${RUN} --name app --connect zkd-zk-1:2181/app --network zkd-zk`);
    expect(agents.started[0]?.env).toMatchObject({ ZKD_CLUSTER: 'zk', ZKD_CONNECT: '127.0.0.1:2181/app' });
  });

  it('gets only the target, the login and the root', async () => {
    await run(`${RUN} --name app --root /apps`, { ZKD_AUTH: 'digest:app:s3cret', ZKD_PAYLOAD: 'none', TOKEN: 'a' });
    const [{ argv, env } = { argv: [], env: {} }] = agents.started;
    expect(argv).toEqual(['--explicit', '--no-color', '--root=/apps', '--filter=network=zkd-zk']);
    expect(env).toMatchObject({ ZKD_CLUSTER: 'zk', ZKD_AUTH: 'digest:app:s3cret' });
    for (const name of ['ZKD_PAYLOAD', 'TOKEN']) expect(env).not.toHaveProperty(name);
  });

  it('gets the file of the login instead of a variable that the command has ignored', async () => {
    const file = join(folder, 'login');
    await writeFile(file, 'digest:app:s3cret', { mode: 0o600 });
    await run(`${RUN} --auth-file ${file}`, { ZKD_AUTH: 'digest:other:unused' });
    expect(agents.started[0]?.argv).toContain(`--auth-file=${file}`);
    expect(JSON.stringify(agents.started)).not.toMatch(/s3cret|unused/);
  });

  it('is replaced once the client port has changed, and not before', async () => {
    await run(RUN);
    await putLease({ startedAt: '1', isAutomatic: true, version: 3 });
    await run('cluster:up zk');
    expect([...agents.running]).toEqual([101]);
    await run('cluster:up zk --client-port 2281 --yes');
    expect([...agents.running]).toEqual([102]);
  });

  it('is replaced if release 0.12.0 has started it, but only by a command that starts its successor', async () => {
    await run(RUN);
    await putLease({ startedAt: '1', isAutomatic: true, version: 2 });
    await run('lb:up web --image haproxy:2.6 --dry-run');
    await world.engine.createNetwork({ name: 'other' });
    await run('lb:up other --image haproxy:2.6 --network other');
    expect([...agents.running]).toEqual([101]);
    await run('lb:up web --image haproxy:2.6');
    expect([...agents.running]).toEqual([102]);
  });

  it('does not fail the command if it cannot start', async () => {
    agents.onStart = async () => undefined;
    const { exitCode, stderr } = await run(RUN);
    expect(stderr).toContain('Cannot start an agent: The agent has exited');
    expect(stderr).toMatch(NO_AGENT);
    expect([exitCode, agents.running.size]).toEqual([0, 0]);
  });

  it.each([
    ['containers:agent --stop', []],
    ['containers:agent --once', []],
    ['containers:agent --detach', [102]],
    ['cluster:down zk --force', []],
  ])('has exited after %s', async (line, running) => {
    await run(RUN);
    expect([...agents.running]).toEqual([101]);
    expect(await run(line)).toMatchObject({ exitCode: 0 });
    expect([...agents.running]).toEqual(running);
  });
});

it("a change of the client port warns about the user's detached agent, and leaves it running", async () => {
  await run('containers:agent --detach');
  const { stderr } = await run('cluster:up zk --client-port 2281 --yes');
  expect(stderr).toMatch(/process 101.*zkd containers agent --stop --cluster zk$/m);
  expect([...agents.running]).toEqual([101]);
});

it.each([
  ['0.12.0', {}, true],
  ['this release', { startedAt: '1', version: 3 }, false],
])("the user's detached agent of %s keeps running, with a warning if it is outdated", async (_, lease, isOutdated) => {
  await run('containers:agent --detach');
  await putLease(lease);
  const { stderr } = await run('lb:up web --image haproxy:2.6');
  expect(/process 101.*earlier release.*zkd containers agent --stop --cluster zk$/m.test(stderr)).toBe(isOutdated);
  expect([...agents.running]).toEqual([101]);
});

it("containers agent --stop names another user's agent", async () => {
  await world.keepRegistered();
  const { stdout, stderr } = await run('containers:agent --stop --json');
  expect(stderr).toContain('is not one of your detached agents');
  expect(JSON.parse(stdout)).toMatchObject({
    changed: false,
    otherAgent: expect.stringContaining(`${process.pid}`) as string,
  });
});

it('lb ls warns only while no agent is running', async () => {
  await world.succeed('lb:up web --image haproxy:2.6');
  expect((await run('lb:ls')).stderr).toMatch(START_CLUSTER);
  await world.keepRegistered();
  expect((await run('lb:ls')).stderr).not.toContain('agent');
});

it('lb ls leaves out the balancers of ensembles other than that of ZKD_CLUSTER', async () => {
  await world.succeed('lb:up web --image haproxy:2.6');
  expect((await run('lb:ls --output name', { ZKD_CLUSTER: 'zk' })).stdout).toBe('zkd-lb-web\n');
  const { stdout, stderr } = await run('lb:ls', { ZKD_CLUSTER: 'other' });
  expect(stdout + stderr).not.toMatch(/zkd-lb-web|Warning/);
});
