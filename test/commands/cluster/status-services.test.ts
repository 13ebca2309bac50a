/** `cluster status --services`: what it shows, when it fails, and that its commands repair each problem. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import type { ServicesStatus } from '../../../src/services/status/index.js';
import { agentLeasePath } from '../../../src/services/registry/index.js';
import { FakeAgentProcesses } from '../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import type { RunOptions } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { startAgent } from '../../support/worlds/registry-agent.js';
import { createReplicaWorld, type ReplicaWorld } from '../../support/worlds/replica-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const STATUS = 'cluster:status zk --services';
const SYNC = 'config:sync app --service web --path /app.env';

let world: ReplicaWorld;
beforeEach(async () => {
  world = await createReplicaWorld(2);
});

async function readStatusWith(options: RunOptions) {
  const { exitCode, stdout } = await world.run(`${STATUS} --json`, options);
  return { exitCode, ...(JSON.parse(stdout) as ServicesStatus<string> & { healthy: boolean }) };
}

const readStatus = () => readStatusWith({});

/** Returns the lines below the table of the members. */
async function readReport(): Promise<string[]> {
  const { stdout } = await world.run(STATUS);
  return stdout.slice(stdout.indexOf('SERVICE ')).trimEnd().split('\n');
}

/** Expects exactly one problem, runs its command, and expects the status to pass. */
async function repair(kind: string, fix: string): Promise<void> {
  await expect.poll(readStatus).toMatchObject({ exitCode: 10, healthy: false, problems: [{ kind, fix }] });
  await world.succeed(fix.replace(/^.*?zkd (\w+) /, '$1:'));
  await expect.poll(readStatus).toMatchObject({ exitCode: 0, healthy: true, problems: [] });
}

const serverOf = (name: string) => `${[...world.engine.container(name).networks.values()][0]?.address}:80`;

describe('with an agent', () => {
  beforeEach(() => world.keepRegistered());

  it('shows each service with its files and balancers, and workers without a port', async () => {
    await world.succeed('containers:run web:1 --service worker --port none --wait');
    await world.succeed('lb:up web --publish 8080');
    await world.succeed('lb:up web --name inner');
    await world.succeed('config:set app/color blue');
    await world.succeed(SYNC);
    expect(await readReport()).toEqual([
      'SERVICE  READY  REGISTERED  IMAGE  CONFIG   BALANCER',
      'web      2/2    2           web:1  current  inner, 2 of 2 up; 127.0.0.1:8080, 2 of 2 up',
      'worker   1/1    1           web:1  -        -',
      'agent: running',
    ]);
    expect(await readStatus()).toMatchObject({
      exitCode: 0,
      agents: [{ root: '/docker', chroot: null, state: 'running', needed: true }],
      services: [
        { name: 'web', ready: 2, registered: 2, config: 'current', balancers: [{ up: 2 }, { up: 2 }] },
        { name: 'worker', config: null, replicas: [{ name: 'worker-1', condition: 'ready', registered: true }] },
      ],
    });
  });

  it('counts a labelled container that zkd has not created, and lists each image', async () => {
    const { engine } = world;
    engine.addImage('web:2');
    const labels = { 'zkd.service': 'web', 'zkd.port': '80' };
    await engine.startContainer(
      await engine.createContainer({ name: 'own', image: 'web:2', network: 'zkd-zk', labels }),
    );
    await expect
      .poll(readStatus)
      .toMatchObject({ exitCode: 0, services: [{ ready: 3, registered: 3, images: ['web:1', 'web:2'] }] });
  });

  it.each(['//', '/a/../b', '/a\0'])('ignores the invalid root %j of an agent', async (root) => {
    const { id } = await world.engine.identify();
    world.znodes.put(agentLeasePath(id, root));
    expect(await readStatus()).toMatchObject({ exitCode: 0 });
  });

  it('counts an instance that has only a record', async () => {
    const record = { name: 'java', id: 'a', address: '10.9.9.9', port: 80, serviceType: 'DYNAMIC' };
    world.znodes.put('/docker/java');
    world.znodes.put('/docker/java/a', { data: JSON.stringify(record) });
    expect(await readStatus()).toMatchObject({ exitCode: 0, services: [{ name: 'java', ready: 1 }, { name: 'web' }] });
  });

  it('fails for a crashed replica', async () => {
    world.engine.exit('web-1', 1);
    expect(await readReport()).toContain(
      '✗ web-1: it is not running (exited, exit code 1). Run: zkd containers start web-1 --cluster zk',
    );
    await repair('replica', 'zkd containers start web-1 --cluster zk');
  });

  it.each([
    ['unhealthy', 'zkd containers restart web-1 --cluster zk'],
    ['starting', 'zkd containers wait web --min-instances 2 --cluster zk'],
  ] as const)('fails for a replica that is %s', async (health, fix) => {
    world.engine.setHealth('web-1', health);
    expect(await readStatus()).toMatchObject({ exitCode: 10, services: [{ ready: 1 }], problems: [{ fix }] });
  });

  it.each([
    ['stop', 'stopped (exit code 143)', 'start'],
    ['drain', 'drained', 'undrain'],
  ])('shows a replica after "%s", and fails only without a ready one', async (verb, state, remedy) => {
    await world.succeed(`containers:${verb} web-1`);
    expect(await readStatus()).toMatchObject({ exitCode: 0, services: [{ ready: 1 }] });
    expect(await readReport()).toContain(`! web-1: ${state}`);
    await world.succeed(`containers:${verb} web-2`);
    await repair('service', `zkd containers ${remedy} web --cluster zk`);
  });

  it('passes for a replica that runs again after one crash, and fails for one that keeps crashing', async () => {
    world.engine.container('web-1').restarts = 1;
    expect(await readStatus()).toMatchObject({ exitCode: 0, services: [{ ready: 2 }] });
    world.engine.container('web-1').restarts = 2;
    world.engine.setHealth('web-1', 'healthy');
    expect(await readStatus()).toMatchObject({ exitCode: 10, services: [{ ready: 1 }] });
  });

  it('shows the exit code of a stopped replica, unless it is 0', async () => {
    world.engine.exit('web-1', 137);
    world.engine.exit('web-2', 0);
    expect((await readReport()).slice(-2)).toEqual(['! web-1: stopped (exit code 137)', '! web-2: stopped']);
  });

  it('shows a paused replica as paused', async () => {
    await world.engine.pauseContainer('web-1');
    await world.engine.pauseContainer('web-2');
    expect(await readReport()).toContain('! web-1, web-2: paused');
    await repair('service', 'zkd containers start web --cluster zk');
  });

  it('also names the removal of a labelled container that has finished', async () => {
    await world.start('once', { 'zkd.service': 'job', 'zkd.port': '80' });
    world.engine.exit('once', 0);
    const fix = expect.stringMatching(/zkd containers start job --cluster zk.*: docker rm once$/) as string;
    expect(await readStatus()).toMatchObject({ exitCode: 10, problems: [{ kind: 'service', fix }] });
    await world.engine.removeContainer('once');
    expect(await readStatus()).toMatchObject({ exitCode: 0 });
  });

  it('fails with one line for a file that is outdated in all replicas', async () => {
    await world.succeed('config:set app/color blue');
    await world.succeed(SYNC);
    await world.succeed('config:set app/color red');
    expect(await readStatus()).toMatchObject({ services: [{ config: 'outdated' }] });
    await repair('config', 'zkd config sync --service web --cluster zk');
  });

  it('fails for a balancer that lacks a server', async () => {
    await world.succeed('lb:up web');
    await world.succeed('containers:run web:1 --service web --port 80 --replicas 3');
    await repair('balancer', 'zkd lb sync zkd-lb-web --cluster zk');
  });

  it('fails for a balancer whose servers could follow their containers, but have fixed addresses', async () => {
    await world.succeed('lb:up web');
    world.haproxy.hasNameServer = true;
    await repair('balancer', 'zkd lb sync zkd-lb-web --cluster zk');
  });

  it("names the replica that fails a balancer's check", async () => {
    await world.succeed('lb:up web');
    world.haproxy.down.add(serverOf('web-2'));
    expect(await readStatus()).toMatchObject({
      exitCode: 10,
      services: [{ balancers: [{ up: 1, total: 2 }] }],
      problems: [{ kind: 'balancer', fix: 'zkd containers restart web-2 --cluster zk' }],
    });
  });

  it('fails for a stopped balancer', async () => {
    await world.succeed('lb:up web');
    await world.engine.stopContainer('zkd-lb-web');
    await repair('balancer', 'zkd lb up web --name zkd-lb-web --cluster zk');
  });

  it('fails for a balancer without a service', async () => {
    await world.succeed('lb:up gone');
    await repair('balancer', 'Start the service, or remove the balancer: zkd lb rm zkd-lb-gone --force --cluster zk');
  });

  it('fails for a balancer whose service has only workers', async () => {
    await world.succeed('lb:up worker');
    await world.succeed('containers:run web:1 --service worker --port none --wait');
    expect(await readStatus()).toMatchObject({ exitCode: 10, problems: [{ kind: 'balancer', service: 'worker' }] });
  });

  it("leaves out another ensemble's service and balancer of the same name", async () => {
    await world.succeed('cluster:up other --size 1 --client-port auto');
    await world.succeed('containers:run web:1 --service web --port 80 --name theirs --cluster other');
    await world.succeed('lb:up web --name their-lb --cluster other');
    world.engine.exit('theirs', 1);
    expect(await readStatus()).toMatchObject({ exitCode: 0, services: [{ ready: 2, balancers: [] }] });
  });

  it('checks each root, and repairs a replica in its own', async () => {
    await world.succeed('containers:run web:1 --service web --port 80 --name blue --root /blue');
    expect(await readStatus()).toMatchObject({ exitCode: 10, problems: [{ kind: 'agent' }] });
    startAgent(world, { cluster: 'zk', root: '/blue' });
    await expect.poll(readReport).toContain('agent for /blue: running');
    world.engine.exit('blue', 1);
    await repair('replica', 'zkd containers start blue --root /blue --cluster zk');
  });

  it('does not call a record that it may not read missing or fine', async () => {
    world.znodes.put('/docker/secret', { acl: [{ scheme: 'digest', id: 'a:b', permissions: ['read'] }] });
    expect(await readStatus()).toMatchObject({ exitCode: 10, problems: [{ kind: 'unknown' }] });
  });

  it('prints a new document with --watch when only a service changes', async () => {
    const before = new Set<unknown>(process.listeners('SIGTERM'));
    const steps = [
      () => world.engine.exit('web-1', 1),
      () => process.listeners('SIGTERM').findLast((listener) => !before.has(listener))?.('SIGTERM'),
    ];
    const onOutput = ({ stdout }: { stdout: string }): void => {
      if (stdout.split('\n').length > 3 - steps.length) steps.shift()?.();
    };
    const { stdout } = await world.run(`${STATUS} --watch --interval 100ms --json`, { onOutput });
    const documents = stdout.trim().split('\n').slice(0, 2);
    expect(documents.map((line) => JSON.parse(line) as object)).toMatchObject([{ healthy: true }, { healthy: false }]);
  });
});

describe('without an agent', () => {
  it('fails with one line for all replicas, and starts no agent', async () => {
    const agents = new FakeAgentProcesses();
    const folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
    await using stack = new AsyncDisposableStack();
    stack.defer(() => rm(folder, { recursive: true }));
    await world.start('own');
    expect(await readStatusWith({ agents, env: { XDG_STATE_HOME: folder } })).toMatchObject({
      exitCode: 10,
      services: [{ ready: 3, registered: 0 }],
      agents: [{ state: 'absent', needed: true }],
      problems: [{ kind: 'agent', fix: 'zkd cluster start zk' }],
    });
    expect(agents.started).toEqual([]);
  });

  it('does not take the lease of a killed automatic agent for a running one', async () => {
    startAgent(world, { cluster: 'zk', isAutomatic: true });
    await world.succeed('containers:wait web --min-instances 2');
    expect(await readStatusWith({ agents: new FakeAgentProcesses() })).toMatchObject({
      exitCode: 10,
      problems: [{ kind: 'agent', fix: 'zkd cluster start zk' }],
    });
  });

  it("expects a labelled container only in the root of the user's agent", async () => {
    await world.succeed('containers:rm web --force');
    await world.start('own');
    startAgent(world, { cluster: 'zk', root: '/blue' });
    await expect.poll(readStatus).toMatchObject({ exitCode: 0, services: [{ root: '/blue', registered: 1 }] });
  });

  it("passes without services, and ignores a labelled container outside the ensemble's network", async () => {
    await world.succeed('containers:rm web --force');
    const labels = { 'zkd.service': 'web', 'zkd.port': '80' };
    await world.engine.startContainer(await world.engine.createContainer({ name: 'far', image: 'web:1', labels }));
    expect(await readStatus()).toMatchObject({ exitCode: 0, services: [], agents: [], problems: [] });
    expect((await world.run(STATUS)).stdout).toMatch(/\n\nNo services\n$/);
  });
});

describe('the services are unknown', () => {
  const UNKNOWN = { exitCode: 10, healthy: false, services: null, agents: null, problems: [{ kind: 'unknown' }] };

  it('if the ensemble is stopped', async () => {
    await world.engine.stopContainer('zkd-zk-1');
    expect(await readStatus()).toMatchObject(UNKNOWN);
  });

  it('if the members are healthy, but give no session', async () => {
    const openError = () => new ZkdError('zookeeper-unavailable', 'No server responds');
    expect(await readStatusWith({ openError })).toMatchObject(UNKNOWN);
  });
});

describe('the doctor', () => {
  const readConclusion = async (): Promise<unknown> => {
    const { conclusion } = JSON.parse((await world.run('doctor zk --json')).stdout) as { conclusion: object };
    return conclusion;
  };

  it('names the command only while the ensemble has services', async () => {
    const step = expect.stringMatching(/: zkd cluster status zk --services$/) as string;
    expect(await readConclusion()).toMatchObject({ state: 'healthy', nextSteps: [step] });
    await world.succeed('containers:rm web --force');
    await world.succeed('cluster:up other --size 1 --client-port auto');
    await world.succeed('containers:run web:1 --service web --port 80 --cluster other');
    await world.succeed('lb:up web --cluster other');
    expect(await readConclusion()).toMatchObject({ state: 'healthy', nextSteps: [] });
    await world.start('own');
    expect(await readConclusion()).toMatchObject({ nextSteps: [step] });
  });
});

describe('the flag', () => {
  it('is set by no variable', async () => {
    const { stdout } = await world.run('cluster:status zk --json', { env: { ZKD_SERVICES: 'true' } });
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'usage' } });
  });

  it('is the only way to check the services', async () => {
    const { exitCode, stdout } = await world.run('cluster:status zk --json');
    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout)).not.toHaveProperty('services');
  });

  it('is rejected for servers that zkd does not manage', async () => {
    expect(await world.run('cluster:status --services --connect other:2181')).toMatchObject({ exitCode: 2 });
  });
});
