/** Tests the agent that commands start by themselves, with real processes. */
// @module-tag gcc
// @module-tag linux
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, describe, expect, it } from 'vitest';
import { AgentStore, loadAgentProcesses, type DetachedAgent } from '../../../src/services/registry/detached/index.js';
import { removeContainers } from '../../support/app-containers.js';
import { freePort } from '../../support/free-port.js';
import { httpServerImage } from '../../support/http-server.js';
import { ZKD } from '../../support/machines/machine.js';
import { docker, IMAGE, SMALL_LOGS, up, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { followZkd, zkd, type ZkdResult } from '../../support/zkd.js';

const SETTINGS = ['--image', IMAGE, '--size', '1', '--heap', '64m', '--client-port', 'auto', ...SMALL_LOGS];
const POLL = { timeout: 60_000, interval: 200 };
const STARTED = /^Started an agent for ensemble/gm;

const ensembles = useEnsembles();
const folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
let image: string;
let store: AgentStore;
beforeAll(async () => {
  store = new AgentStore({ XDG_STATE_HOME: folder }, await loadAgentProcesses());
  ensembles.defer(async () => {
    for (const running of await store.listRunning()) await store.processes.stop(running);
    await rm(folder, { recursive: true });
  });
  image = await httpServerImage('plain');
});

/** Returns the helpers for a CI job with its own ensemble. */
function createJob(variables: Record<string, string> = {}) {
  const name = ensembles.name();
  const env = { XDG_STATE_HOME: folder, ZKD_CLUSTER: name, ...variables };
  ensembles.defer(() => removeContainers(name));
  async function succeed(line: string, overrides: Record<string, string> = {}): Promise<ZkdResult> {
    const result = await zkd(line.split(' '), { env: { ...env, ...overrides } });
    expect(result.exitCode, `${line}\n${result.stderr}`).toBe(0);
    return result;
  }
  const listAgents = async (): Promise<DetachedAgent[]> =>
    (await store.listRunning()).filter(({ scope }) => scope.cluster === name);
  async function findAgent(): Promise<DetachedAgent> {
    const [agent, ...others] = await listAgents();
    if (!agent || others.length > 0) throw new Error(`Expected one agent: ${JSON.stringify([agent, ...others])}`);
    return agent;
  }
  const runLine = (service: string): string =>
    `containers run --service ${service} --name ${name}-${service} --port 80 --env GRACE_MS=0 ${image}`;
  const listServices = async (): Promise<string[]> => {
    const { containers } = JSON.parse((await succeed('containers ls --json')).stdout) as {
      containers: { service: string }[];
    };
    return containers.map(({ service }) => service);
  };
  return { name, env, succeed, listAgents, findAgent, runLine, listServices };
}

describe('the automatic agent of an ensemble', () => {
  const { name, env, succeed, listAgents, findAgent, runLine, listServices } = createJob({ JOB_TOKEN: 'of-the-job' });
  beforeAll(() => up(name, ...SETTINGS));

  it('is started once by two commands at the same time, and inherits no pipe and no variable', async () => {
    const bystander = ['--name', `${name}-bystander`, '--label', 'zkd.service=bystander', '--label', 'zkd.port=80'];
    await docker('run', '--detach', ...bystander, image);
    const start = (service: string) => execa('bash', ['-c', `${ZKD} ${runLine(service)} --wait 3>&1 99>&2`], { env });
    const logs = (await Promise.all(['api', 'web'].map(start))).map(({ stderr }) => stderr).join('\n');
    expect(logs.match(STARTED)).toHaveLength(1);
    expect(logs).not.toContain('Warning');
    expect(await listServices()).toEqual(['api', 'web']);
    expect(await readFile(`/proc/${(await findAgent()).pid}/environ`, 'utf8')).not.toContain('of-the-job');
  });

  it('is replaced at once after it was killed', async () => {
    process.kill((await findAgent()).pid, 'SIGKILL');
    await expect.poll(listAgents, POLL).toEqual([]);
    expect((await succeed('containers restart web')).stderr).toMatch(STARTED);
    expect(await listServices()).toEqual(['api', 'web']);
  });

  it('can be stopped only by its user, after which the lists say that it is gone', async () => {
    await succeed(`lb up web --name ${name}-lb --image ${HAPROXY}`);
    const { pid } = await findAgent();
    const colleague = { XDG_STATE_HOME: join(folder, 'colleague') };
    expect((await succeed('containers agent --stop', colleague)).stderr).toContain(`process ${pid}`);
    await succeed('containers agent --stop');
    expect(await listAgents()).toEqual([]);
    const advice = new RegExp(`no agent is running[^]*zkd cluster start ${name}`, 'i');
    for (const list of ['containers ls', 'lb ls']) expect((await succeed(list)).stderr).toMatch(advice);
    expect((await succeed('cluster up --no-agent')).stderr).toMatch(advice);
    expect(await listAgents()).toEqual([]);
  });

  it('exits with cluster down, and returns with cluster up', async () => {
    expect((await succeed('cluster up')).stderr).toMatch(STARTED);
    await succeed(`lb rm ${name}-lb --force`);
    await succeed(`cluster down ${name} --force`);
    expect(await listAgents()).toEqual([]);
    await succeed('cluster up');
    await findAgent();
    for (const service of ['api', 'web']) await succeed(`${runLine(service)} --wait`);
  });

  it('is replaced by the command that changes the ports of the ensemble', async () => {
    const port = await freePort();
    expect((await succeed(`cluster up --client-port ${port} --yes`)).stderr).toMatch(STARTED);
    await succeed('containers rollout web --env ROUND=2');
  });

  it("leaves its records to the user's agent, and returns with the filter of that one", async () => {
    const own = followZkd(['containers', 'agent', '--explicit', '--filter', `name=${name}-(api|web)`], { env });
    await expect.poll(listAgents, POLL).toEqual([]);
    expect(await listServices()).toEqual(['api', 'web']);
    await own.waitForOutput(`${name}-web`);
    own.child.kill();
    await own.child;
    expect((await succeed(runLine('unselected'))).stderr).toMatch(STARTED);
    expect(await listServices()).toEqual(['api', 'web']);
  });

  it("returns at once after the user's detached agent was killed", async () => {
    await succeed(`containers agent --explicit --detach --filter name=${name}-api`);
    process.kill((await findAgent()).pid, 'SIGKILL');
    await expect.poll(listAgents, POLL).toEqual([]);
    expect((await succeed('cluster start')).stderr).toMatch(STARTED);
    await expect.poll(listServices, POLL).toEqual(['api']);
  });

  it('keeps the records of --once after its own exit', async () => {
    await succeed(`containers agent --explicit --once --filter name=${name}-web`);
    expect((await succeed('cluster start')).stderr).toMatch(STARTED);
    await succeed('containers agent --stop');
    expect(await listServices()).toEqual(['web']);
  });
});

it('the automatic agent of a secure ensemble has no password in its arguments or files, and --detach replaces it', async () => {
  const { name, succeed, listAgents, findAgent, runLine, listServices } = createJob({ ZKD_AUTH: 'digest:app:s3cret' });
  await up(name, ...SETTINGS, '--secure');
  await succeed(`${runLine('web')} --wait`);
  const { pid, stateFile, logFile } = await findAgent();
  for (const file of [`/proc/${pid}/cmdline`, stateFile, logFile])
    expect(await readFile(file, 'utf8')).not.toContain('s3cret');
  await succeed(`containers agent --explicit --detach --filter name=${name}-web`);
  expect(await findAgent()).not.toHaveProperty('isAutomatic');
  expect(await listServices()).toEqual(['web']);
  await succeed(`cluster down ${name} --force --volumes`);
  expect(await listAgents()).toEqual([]);
});

it('the automatic agents on a shared network take only the replicas of their registry, also after a sleep', async () => {
  const network = `${ensembles.name()}-shared`;
  await docker('network', 'create', network);
  ensembles.defer(async () => {
    await docker('network', 'rm', network);
  });
  const { name, succeed, listAgents } = createJob();
  await up(name, ...SETTINGS, '--network', network);
  const labels = ['--label', 'zkd.service=web', '--label', 'zkd.port=80'];
  await docker('run', '--detach', '--name', `${name}-bystander`, '--network', network, ...labels, image);
  const readAddresses = async (): Promise<Record<string, string>> =>
    JSON.parse((await succeed('cluster env --format json')).stdout) as Record<string, string>;
  const { ZKD_CONNECT: connect = '' } = await readAddresses();
  await succeed('znode create /app');
  const run = (suffix: string, flags: string): Promise<ZkdResult> =>
    succeed(`containers run --service web --name ${name}-${suffix} --port 80 --env GRACE_MS=0 ${flags} ${image}`);
  await run('prod', '--wait');
  await run('staging', '--root /staging --wait');
  await run('chroot', `--connect zkd-${name}-1:${connect.split(':')[1]}/app --network ${network}`);
  async function expectOwnReplicas(): Promise<void> {
    const registries = { prod: '--root /docker', staging: '--root /staging', chroot: `--connect ${connect}/app` };
    for (const [suffix, flags] of Object.entries(registries))
      expect((await succeed(`containers ls ${flags} --format {{.container.name}}`)).stdout.trim()).toBe(
        `${name}-${suffix}`,
      );
  }
  await expectOwnReplicas();
  expect((await succeed('containers stop web --dry-run')).stdout).not.toMatch(/bystander|staging|chroot/);
  await succeed(`cluster stop ${name} --services`);
  await succeed(`cluster down ${name}`);
  expect(await listAgents()).toEqual([]);
  await succeed('cluster up');
  await succeed(`cluster start ${name} --services`, { ZKD_CLUSTER: `${name}-missing` });
  await expectOwnReplicas();
  await docker('rm', '--force', `${name}-bystander`);
  await succeed(`cluster down ${name} --services --volumes`);
});
