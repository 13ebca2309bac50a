/** Tests what the commands do about a missing agent, depending on the rules that the last one has stored. */
import { writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { beforeEach, describe, expect, it } from 'vitest';
import { agentLeasePath } from '../../../../src/services/registry/index.js';
import { FakeAgentProcesses } from '../../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { openFakeSession } from '../../../fakes/fake-session.js';
import { readExports } from '../../../released/samples.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { createReplicaWorld, type ReplicaWorld } from '../../../support/worlds/replica-world.js';

useFakeHostPorts();
const pathOf = useFolder();

const OWN_AGENT = 'zkd containers agent --explicit --detach';
const RULES = { version: 2, cluster: 'zk', isExplicit: true, customFlags: [] };

let world: ReplicaWorld;
let agents: FakeAgentProcesses;
let leasePath: string;
beforeEach(async () => {
  world = await createReplicaWorld(1);
  agents = new FakeAgentProcesses();
  leasePath = agentLeasePath((await world.engine.identify()).id, '/docker');
});

const run = (line: string) => world.run(line, { agents, env: { XDG_STATE_HOME: pathOf('state') } });
const store = (rules: object): void => world.znodes.put(leasePath, { data: JSON.stringify(rules) });
const readAdvice = async (flags = ''): Promise<string | undefined> =>
  /^next: (.*)/m.exec((await run(`containers:ls ${flags}`.trim())).stderr)?.[1];

describe("after the user's agent, zkd", () => {
  it.each(['', '--explicit', '--filter label=team=shop', '--resync 5s --on-exit keep --advertise network'])(
    'starts one if that had "%s"',
    async (flags) => {
      await world.succeed(`containers:agent --once ${flags}`.trim());
      await run('cluster:start zk');
      expect(agents.started).toHaveLength(1);
    },
  );

  it('starts none with --no-agent', async () => {
    await world.succeed('containers:agent --once');
    await run('cluster:start zk --no-agent');
    expect(agents.started).toEqual([]);
  });

  it.each([
    ['--advertise', 'published'],
    ['--host-address', '10.0.0.5'],
    ['--network', 'zkd-zk'],
    ['--tag', 'canary'],
    ['--payload', 'spring'],
  ])('starts none if that had %s, and names the flag without a command', async (flag, value) => {
    await run(`containers:agent --once ${flag} ${value}`);
    const { stderr } = await run('cluster:start zk');
    expect(stderr).toContain(`/docker. Start the agent again as before, because zkd does not know its ${flag}\n`);
    expect(stderr).not.toContain('zkd containers agent');
    expect(agents.started).toEqual([]);
    expect(world.znodes.text(leasePath)).not.toContain(value);
  });

  it.each(['--connect', 'name=('])('starts none for the filter %s, and suggests no command', async (term) => {
    store({ ...RULES, filter: [term] });
    const { stderr } = await run('cluster:start zk');
    expect(stderr).toContain('zkd does not know its --filter');
    expect(stderr).not.toMatch(/zkd containers agent|--connect/);
    expect(agents.started).toEqual([]);
  });

  it('starts none after that of 0.12.0, and suggests its filter', async () => {
    const znodes = readExports('v13/filter-znodes.jsonl').map((line) => JSON.parse(line) as { data?: string });
    const sample = znodes.find(({ data }) => data?.startsWith('{"cluster"'))?.data ?? '';
    const rules = JSON.parse(sample) as { filter: string[] };
    store({ ...rules, cluster: 'zk' });
    expect((await run('cluster:start zk')).stderr).toContain(`${OWN_AGENT} --filter ${rules.filter[0]}`);
    expect(agents.started).toEqual([]);
  });

  it.each([
    { version: 3 },
    { cluster: 'other' },
    { isExplicit: 'no' },
    { customFlags: ['auth-file'] },
    { filter: 'name=web' },
  ])('starts none for the rules %j', async (change) => {
    store({ ...RULES, ...change });
    const { stderr } = await run('cluster:start zk');
    expect(stderr).toContain(OWN_AGENT);
    expect(stderr).not.toMatch(/--connect|auth-file/);
    expect(agents.started).toEqual([]);
  });

  it('passes nothing of the rules to the process of an agent', async () => {
    store({ ...RULES, filter: ['name=hostile'], hostAddress: 'hostile', 'auth-file': 'hostile' });
    await run('cluster:start zk');
    expect(agents.started).toHaveLength(1);
    expect(JSON.stringify(agents.started)).not.toContain('hostile');
  });

  it.each([
    ['starts one', '', 1],
    ['starts none for a process of another PID namespace', 'pid:[1]', 0],
  ])('%s while the lease of a killed detached agent lasts', async (_, namespace, count) => {
    store(RULES);
    const lease = JSON.stringify({ host: hostname(), pid: 7, startedAt: '1', namespace, version: 3 });
    const session = await openFakeSession(world.znodes);
    await session.create(`${leasePath}/turn-`, Buffer.from(lease), { mode: 'ephemeral-sequential' });
    await run('cluster:start zk');
    expect(agents.started).toHaveLength(count);
  });
});

describe('the advice for a missing agent', () => {
  it('is cluster start, also after an agent that zkd can repeat', async () => {
    expect(await readAdvice()).toBe('zkd cluster start zk');
    store({ ...RULES, filter: ['name=web'] });
    expect(await readAdvice()).toBe('zkd cluster start zk');
  });

  it('is an agent for a root without a running replica', async () => {
    expect(await readAdvice('--root /apps')).toContain(`${OWN_AGENT} --filter network=zkd-zk --root /apps`);
  });

  it('is an agent if only a container of docker run needs one', async () => {
    await world.engine.stopContainer('web-1');
    await world.start('manual', { 'zkd.service': 'api', 'zkd.port': '80' });
    expect(await readAdvice()).toContain(OWN_AGENT);
  });

  it('is an agent for a login that cluster start does not accept', async () => {
    await writeFile(pathOf('login'), 'digest:app:s3cret', { mode: 0o600 });
    expect(await readAdvice(`--auth-file ${pathOf('login')}`)).toMatch(/^zkd containers agent .* --auth-file /);
  });

  it('quotes a stored filter', async () => {
    store({ filter: ['label=a; touch $(id)'] });
    expect(await readAdvice()).toContain(`--filter 'label=a; touch $(id)'`);
  });
});
