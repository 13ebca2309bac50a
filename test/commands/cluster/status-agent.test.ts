/** `cluster status --services`: the advice for an agent of the user that has ended, hangs or excludes a replica. */
import { hostname } from 'node:os';
import { beforeEach, describe, expect, it } from 'vitest';
import { agentLeasePath } from '../../../src/services/registry/index.js';
import type { ServicesStatus } from '../../../src/services/status/index.js';
import { FakeAgentProcesses } from '../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { startAgent } from '../../support/worlds/registry-agent.js';
import { createReplicaWorld, type ReplicaWorld } from '../../support/worlds/replica-world.js';

useFakeHostPorts();
const pathOf = useFolder();

const RULES = { version: 2, cluster: 'zk', isExplicit: true, customFlags: [] };
const STOP = 'zkd containers agent --stop --cluster zk';

let world: ReplicaWorld;
let agents: FakeAgentProcesses;
let leasePath: string;
beforeEach(async () => {
  world = await createReplicaWorld(2);
  agents = new FakeAgentProcesses();
  leasePath = agentLeasePath((await world.engine.identify()).id, '/docker');
});

const run = (line: string) => world.run(line, { agents, env: { XDG_STATE_HOME: pathOf('state') } });
const store = (rules: object): void => world.znodes.put(leasePath, { data: JSON.stringify({ ...RULES, ...rules }) });

async function readProblems(): Promise<ServicesStatus<string>['problems']> {
  const { stdout } = await run('cluster:status zk --services --json');
  return (JSON.parse(stdout) as ServicesStatus<string>).problems;
}

it('has no command for an agent whose flags zkd does not know', async () => {
  store({ customFlags: ['network', 'tag'] });
  const fix = 'Start the agent again as before, because zkd does not know its --network and --tag';
  expect(await readProblems()).toMatchObject([{ kind: 'agent', fix }]);
});

it('reports an automatic agent of release 0.12.0, as lb ls does', async () => {
  await run('lb:up web --image haproxy:2.6');
  const lease = { host: hostname(), pid: 101, startedAt: '1', isAutomatic: true, version: 2 };
  world.znodes.put(`${leasePath}/turn-0000000000`, { data: JSON.stringify(lease) });
  expect(await readProblems()).toContainEqual(expect.objectContaining({ kind: 'agent', fix: 'zkd cluster start zk' }));
  expect((await run('lb:ls')).stderr).toMatch(/earlier release.*: zkd cluster start zk$/m);
});

describe('a filter that excludes replicas', () => {
  const filter = ['label=team=shop'];

  async function startOnOtherNetwork(): Promise<void> {
    const { engine } = world;
    await engine.createNetwork({ name: 'app' });
    const labels = { 'zkd.service': 'api', 'zkd.port': '80', team: 'shop' };
    await engine.startContainer(await engine.createContainer({ name: 'api', image: 'web:1', network: 'app', labels }));
  }

  it('gets a command that keeps its networks', async () => {
    await startOnOtherNetwork();
    store({ filter: ['network=app'] });
    const fix = expect.stringContaining('--filter network=app --filter network=zkd-zk') as string;
    expect(await readProblems()).toMatchObject([{ fix }]);
  });

  it('gets no command that would drop a container that it selects', async () => {
    await startOnOtherNetwork();
    store({ filter });
    expect(await readProblems()).toMatchObject([{ fix: 'Start your agent again with a filter that includes them' }]);
  });

  it('gets one line, with a command that replaces it', async () => {
    store({ filter });
    expect(await readProblems()).toMatchObject([
      {
        message:
          "No agent is running for web, and the last agent's filter (--filter label=team=shop) excludes web-1, web-2",
        fix:
          'To replace the filter, which changes the containers that the agent selects: ' +
          'zkd containers agent --explicit --detach --filter network=zkd-zk --cluster zk',
      },
    ]);
  });

  it('gets no command that would drop the tags', async () => {
    store({ filter, customFlags: ['tag'] });
    expect(await readProblems()).toMatchObject([{ fix: 'Start your agent again with a filter that includes them' }]);
  });

  it("gets one line while the user's agent is running", async () => {
    startAgent(world, { cluster: 'zk', filter });
    await expect.poll(readProblems).toMatchObject([
      {
        message: "The agent's filter (--filter label=team=shop) excludes web-1, web-2",
        fix: 'Start your agent again with a filter that includes them',
      },
    ]);
  });
});

describe('a detached agent without a lease', () => {
  beforeEach(async () => {
    await run('containers:agent --explicit --detach');
  });

  it('is stopped before another one starts', async () => {
    store({});
    const message = 'No agent is working for web, although your detached one still exists (process 101)';
    expect(await readProblems()).toMatchObject([{ message, fix: `${STOP} && zkd cluster start zk` }]);
    await run('containers:agent --stop --cluster zk');
    await run('cluster:start zk');
    expect([...agents.running]).toEqual([102]);
  });

  it('is also stopped if zkd does not know its flags', async () => {
    store({ customFlags: ['tag'] });
    const fix = `Start the agent again as before, because zkd does not know its --tag. First stop it: ${STOP}`;
    expect(await readProblems()).toMatchObject([{ fix }]);
  });
});
