/** What one command has created, its counterpart finds with the same flags and variables. */
import { describe, expect, it } from 'vitest';
import { FakeAgentProcesses } from '../../../fakes/fake-agent-processes.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createFakeKubectl, statefulSet } from '../../../fakes/fake-kubectl.js';
import { ZkdError } from '../../../../src/errors.js';
import { createTargetWorld, STAGING, ZK } from '../../../support/worlds/target-world.js';

useFakeHostPorts();

const RUN = 'containers run web:1 --service web --port 80';
const DOWN = 'cluster down zk --volumes --force';

describe('containers rm removes only the containers that were created', () => {
  it.each([
    [`ZKD_CLUSTER=zk ZKD_CONNECT=${ZK}`, '', DOWN],
    ['ZKD_CLUSTER=staging ZKD_CONNECT=other', '--network zkd-zk', ''],
    ['ZKD_CLUSTER=prod', '--network zkd-zk', 'remote rm prod'],
  ])('with %s and "%s", after "%s"', async (variables, flags, removal) => {
    const { contact, engine } = await createTargetWorld();
    for (const line of [`${RUN} --name bystander --cluster staging`, `${variables} ${RUN} ${flags}`, removal])
      if (line) expect(await contact(line)).toMatchObject({ exitCode: 0 });
    const openError = removal ? new ZkdError('zookeeper-unavailable', 'The servers are gone') : undefined;
    const remove = `${variables} containers rm web --force`;
    expect(await contact(remove, { openError })).toMatchObject({ exitCode: 0 });
    const remaining = await engine.listContainers({ 'zkd.service': true });
    expect(remaining.map(({ name }) => name)).toEqual([expect.stringContaining('bystander')]);
    if (removal) expect(await contact(`${remove} --missing-ok`, { openError })).toMatchObject({ exitCode: 0 });
  });
});

it.each([STAGING, 'other'])(
  'containers rm spares the ensemble of ZKD_CLUSTER if ZKD_CONNECT is %s',
  async (connect) => {
    const { contact } = await createTargetWorld();
    await contact(`${RUN} --cluster zk`);
    const result = await contact(`ZKD_CLUSTER=zk ZKD_CONNECT=${connect} containers rm web --force`);
    expect(result).toMatchObject({ exitCode: 2, mutations: [] });
  },
);

it.each(['status', 'stop'])(
  "after cluster env and cluster %s, a container on the ensemble's network gets the addresses on that network",
  async (command) => {
    const { contact, engine } = await createTargetWorld();
    await contact(`cluster ${command} staging`);
    await contact(`ZKD_CLUSTER=staging ZKD_CONNECT=${STAGING} ${RUN} --network zkd-staging`);
    const container = await engine.findContainer('web-1');
    expect(container?.env['ZOOKEEPER_CONNECT']).toBe('zkd-staging-1:2281');
  },
);

it('containers rm cleans up after a removed ensemble whose port another one has taken', async () => {
  const world = await createTargetWorld();
  const variables = `ZKD_CLUSTER=staging ZKD_CONNECT=${STAGING}`;
  await world.contact(`${variables} ${RUN}`);
  await world.contact('cluster down staging --volumes --force');
  await world.up({ name: 'next', explicitSettings: { size: 1, clientPort: 2281 } });
  await world.contact(`${RUN} --name bystander --cluster next`);
  const openError = new ZkdError('zookeeper-unavailable', 'The servers are gone');
  expect(await world.contact(`${variables} containers rm web --force`, { openError })).toMatchObject({ exitCode: 0 });
  const remaining = await world.engine.listContainers({ 'zkd.service': true });
  expect(remaining.map(({ name }) => name)).toEqual([expect.stringContaining('bystander')]);
});

it('the advice of a failed dry run of containers rm has only dry runs', async () => {
  const { contact } = await createTargetWorld();
  await contact(`${RUN} --cluster zk`);
  const openError = new ZkdError('zookeeper-unavailable', 'The servers are down');
  const { stderr } = await contact('containers rm web --cluster zk --dry-run', { openError });
  expect(stderr).toContain('zkd cluster down zk --services --dry-run');
});

it.each(['--cluster prod', '--kube prod/zk'])('the agent of %s can be stopped after that is gone', async (target) => {
  const { run, prepare, folder } = await createTargetWorld();
  const agents = new FakeAgentProcesses();
  const before = await createFakeKubectl({ 'statefulsets.apps zk': statefulSet('zk') });
  for (const flags of ['--cluster zk', target])
    await run('containers:agent', `--detach ${flags}`, { agents, env: { ...before.env, XDG_STATE_HOME: folder } });
  expect([...agents.running]).toEqual([101, 102]);
  await prepare('remote:rm', 'prod');
  const after = await createFakeKubectl({});
  const env = { ...after.env, XDG_STATE_HOME: folder };
  expect(await run('containers:agent', `--stop ${target}`, { agents, env })).toMatchObject({ exitCode: 0 });
  expect([...agents.running]).toEqual([101]);
});
