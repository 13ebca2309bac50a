/** Breaks real services, and runs the command that `cluster status --services` prints for each problem. */
// @module-tag gcc
// @module-tag linux
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { AgentStore, loadAgentProcesses } from '../../../src/services/registry/detached/index.js';
import type { ServicesStatus } from '../../../src/services/status/index.js';
import { removeContainers } from '../../support/app-containers.js';
import { httpServerImage } from '../../support/http-server.js';
import { docker, IMAGE, SMALL_LOGS, up, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { zkd } from '../../support/zkd.js';

const POLL = { timeout: 60_000, interval: 500 };

const ensembles = useEnsembles();
const cluster = ensembles.name();
const service = `${cluster}-api`;
const replica = `${service}-1`;
const balancer = `${cluster}-lb`;
const folder = await mkdtemp(join(tmpdir(), 'zkd-agents-'));
const env = { XDG_STATE_HOME: folder, ZKD_CLUSTER: cluster };
const store = new AgentStore(env, await loadAgentProcesses());

async function succeed(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await zkd(line.split(' '), { env });
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(0);
  return stdout;
}

async function readStatus() {
  const { exitCode, stdout } = await zkd(['cluster', 'status', '--services', '--json'], { env });
  return { exitCode, ...(JSON.parse(stdout) as ServicesStatus<string>) };
}

/** Waits for exactly one problem, runs its command, and waits until the status passes. */
async function repair(kind: string, command: string): Promise<void> {
  await expect.poll(readStatus, POLL).toMatchObject({ exitCode: 10, problems: [{ kind, fix: `zkd ${command}` }] });
  await succeed(command);
  await expect.poll(readStatus, POLL).toMatchObject({ exitCode: 0, problems: [] });
}

beforeAll(async () => {
  ensembles.defer(() => removeContainers(`${cluster}-`));
  ensembles.defer(async () => {
    for (const agent of await store.listRunning()) await store.processes.stop(agent);
    await rm(folder, { recursive: true });
  });
  const settings = ['--image', IMAGE, '--size', '1', '--heap', '64m', '--client-port', 'auto', '--secure'];
  const [image] = await Promise.all([httpServerImage('checked'), up(cluster, ...settings, ...SMALL_LOGS)]);
  await succeed(`containers run --service ${service} --port 80 --replicas 2 --env GRACE_MS=0 --wait ${image}`);
  await succeed(`lb up ${service} --name ${balancer} --image ${HAPROXY}`);
  await succeed('config set api/color blue');
  await succeed(`config sync api --service ${service} --path /tmp/api.env`);
});

describe('the status of the services of a secure ensemble', () => {
  it('passes, and leaves out a job', async () => {
    await succeed(`containers run --rm --entrypoint true ${HAPROXY}`);
    expect(await readStatus()).toMatchObject({
      exitCode: 0,
      services: [{ name: service, ready: 2, registered: 2, config: 'current', balancers: [{ up: 2, total: 2 }] }],
    });
  });

  it('passes again after the command for an outdated file', async () => {
    await succeed('config set api/color red');
    await repair('config', `config sync --service ${service} --cluster ${cluster}`);
  });

  it('passes again after the command for a stopped balancer', async () => {
    await docker('kill', balancer);
    await repair('balancer', `lb up ${service} --name ${balancer} --cluster ${cluster}`);
  });

  it('passes again after the command for a service without a ready replica', async () => {
    await succeed(`containers stop ${service}`);
    await repair('service', `containers start ${service} --cluster ${cluster}`);
  });

  it('passes again after the command for a killed agent', async () => {
    for (const { pid } of await store.listRunning()) process.kill(pid, 'SIGKILL');
    await repair('agent', `cluster start ${cluster}`);
  });

  it('passes again after the command for paused replicas', async () => {
    await docker('pause', replica, `${service}-2`);
    await repair('service', `containers start ${service} --cluster ${cluster}`);
  });

  it('reports an unhealthy replica', async () => {
    await docker('exec', replica, 'server', 'unwell');
    const fix = `zkd containers restart ${replica} --cluster ${cluster}`;
    await expect.poll(readStatus, POLL).toMatchObject({ exitCode: 10, problems: [{ kind: 'replica', fix }] });
  });

  it('is unknown while the ensemble is stopped', async () => {
    await succeed('cluster stop');
    expect(await readStatus()).toMatchObject({ exitCode: 10, services: null, problems: [{ kind: 'unknown' }] });
  });
});
