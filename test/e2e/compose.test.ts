/** `--docker` on projects that real compose has started. */
// @module-tag compose
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { isSameServer } from '../../src/servers/connection/tunnel/published-port.js';
import { parseConnectString } from '../../src/zookeeper/index.js';
import { freePort } from '../support/free-port.js';
import {
  defineServers,
  officialService,
  removeProject,
  startProject,
  type ComposeProject,
  type Layout,
} from '../support/machines/compose-project.js';
import { isSoak, itInSoak } from '../support/run/long-forms.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { at } from '../support/scenarios/balanced-services.js';
import { read, run, undoDelete, waitFor } from '../support/scenarios/compose-commands.js';
import { followZkd, zkd } from '../support/zkd.js';

const ensembles = useEnsembles();

async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-compose-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

const SHORT: [Layout, number][] = [
  ['confluent', 3],
  ['bitnami', 1],
];
const LONG: [Layout, number][] = [
  ['confluent', 1],
  ['bitnami', 3],
  ['official', 1],
];

it.each(isSoak ? LONG : SHORT)('a project in the %s layout with %i servers is ready for use', async (layout, size) => {
  const project = await startProject(ensembles, await defineServers(ensembles, layout, size));
  onTestFinished(() => removeProject(project));
  await waitFor(project);
  await run(`znode create /app x --docker ${project.name}`);
  expect(await read(`znode get /app --docker ${project.name}/zk${size}`)).toMatchObject({ data: 'x' });
  const { cluster } = await read(`cluster status --docker ${project.name}`);
  expect(cluster.members).toHaveLength(size);
  expect(cluster.members[0]?.address).toBe(`${project.name}-zk1-1:12181`);
});

describe('a project with one server and its clients', () => {
  let project: ComposeProject;
  let target: string;

  beforeAll(async () => {
    const environment = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', ZK_HOST: 'zookeeper:2181' };
    project = await startProject(ensembles, {
      zookeeper: officialService({ ZOO_4LW_COMMANDS_WHITELIST: '*' }),
      tools: { image: IMAGE, command: 'sleep infinity', volumes_from: ['zookeeper'], environment },
    });
    target = `--docker ${project.name}`;
    await waitFor(project);
  }, 180_000);
  afterAll(() => removeProject(project));

  it('is diagnosed with its container, and keeps no process of zkd', async () => {
    expect(await run(`doctor --all ${target}`)).not.toMatch(/requires access|--connect/);
    expect(await run(`cluster logs ${target}`)).toContain('binding to port');
    await expect.poll(() => docker('top', `${project.name}-zookeeper-1`)).not.toMatch(/zkd-relay|\bcat\b/);
  });

  it('can be backed up, and gets a deleted tree back', async () => {
    await run(`znode create /app/config x --parents ${target}`);
    await run(`cluster backup ${join(await temporaryFolder(), 'zk.tar.gz')} --no-verify ${target}`);
    await run(`znode rm /app --recursive --yes ${target}`);
    await undoDelete('/app', target);
    expect(await read(`znode get /config --chroot /app ${target}`)).toMatchObject({ data: 'x' });
  });

  it('is the second side of a copy from a managed ensemble, which one of its members selects', async () => {
    const { cluster } = await ensembles.share();
    const member = `--docker zkd-${cluster.name}-1`;
    await run(`znode create /source y --super-user ${member}`);
    await run(`znode cp /source /copy ${member} --to-docker ${project.name}-zookeeper-1`);
    expect(await read(`znode get /copy ${target}`)).toMatchObject({ data: 'y' });
  });

  it('has one detached agent under any of its names', async () => {
    onTestFinished(async () => {
      await run(`containers agent --stop ${target}`);
    });
    await run(`containers agent --explicit --detach ${target}`);
    expect(await read(`containers agent --stop ${target}/zookeeper`)).toMatchObject({ changed: true });
  });

  it('is followed when compose recreates it with another port, which is then published', async () => {
    const addressesOfSessions = async () => JSON.stringify((await read(`session ls ${target}`)).sessions);
    const watch = followZkd(['znode', 'watch', '/', '--docker', project.name, '--session-timeout', '40s']);
    await watch.waitForOutput('Watching');
    expect(await addressesOfSessions()).toContain('127.0.0.1');
    const port = await freePort();
    const changed = officialService({ ZOO_4LW_COMMANDS_WHITELIST: '*', ZOO_SERVERS: 'clientPort=2999' });
    project.services['zookeeper'] = { ...changed, ports: [`127.0.0.1:${port}:2999`] };
    await project.compose('up', '--detach', '--timeout', '0', 'zookeeper');
    await waitFor(project);
    await run(`znode create /after-recreation ${target}`);
    await watch.waitForOutput('after-recreation');
    expect(await addressesOfSessions(), 'a session comes through the gateway').toMatch(/"(?!127)[\d.]+\.1:\d+"/);

    const { cluster } = await ensembles.share();
    const published = { host: '127.0.0.1', port };
    expect(await isSameServer(at(parseConnectString(cluster.connect).servers, 0), published)).toBe(false);
  });
});

it('a stopped server is never read with the configuration that its image has written, but it does not use', async () => {
  const write = "printf 'dataDir=/data\\nclientPort=2999\\nadmin.enableServer=false' >/tmp/own.cfg";
  const script = `${write}; exec zkServer.sh start-foreground /tmp/own.cfg`;
  const project = await startProject(ensembles, {
    named: { ...officialService(), command: ['bash', '-c', script] },
    // Its command and log show nothing, and it starts later than other commands than `wait` look for a server.
    hidden: {
      ...officialService({ START: `sleep 14; ${script} &>/dev/null` }),
      command: ['bash', '-c', 'eval "$$START"'],
    },
  });
  onTestFinished(() => removeProject(project));
  for (const service of ['hidden', 'named']) {
    await run(`cluster wait --docker ${project.name}/${service} --timeout 150s`);
    await run(`znode create /kept --docker ${project.name}/${service}`);
  }
  await project.compose('stop', '--timeout', '0');
  const history = `znode history /kept --docker ${project.name}`;
  expect(await run(`${history}/named`, 9)).toContain('created');
  const file = join(await temporaryFolder(), 'zk.tar.gz');
  const backup = await zkd(['cluster', 'backup', file, '--allow-unconfirmed', '--docker', `${project.name}/hidden`]);
  expect(backup.stderr).toContain('--server-config');
  expect(backup.exitCode).not.toBe(0);
  expect(await run(`${history}/hidden --server-config /tmp/own.cfg`, 9)).toContain('created');
});

describe('a project with three servers', () => {
  let project: ComposeProject;
  let target: string;

  beforeAll(async () => {
    project = await startProject(ensembles, await defineServers(ensembles, 'official', 3));
    target = `--docker ${project.name}`;
    await waitFor(project);
  }, 180_000);
  afterAll(() => removeProject(project));

  itInSoak('gets its quorum back from a runbook', async () => {
    await run(`znode create /kept x ${target}`);
    await project.compose('stop', '--timeout', '0');
    await run(`cluster rescue --runbook recover.sh ${target}`);
    await execa('bash', ['recover.sh'], { input: 'yes\nyes\n' });
    expect(await read(`znode get /kept ${target}`)).toMatchObject({ data: 'x' });
  });

  it('is healthy although the relay of one server cannot run', async () => {
    await docker('exec', `${project.name}-zk1-1`, 'rm', '/usr/bin/bash');
    expect((await read(`cluster status ${target}`)).cluster.members).toHaveLength(3);
  });

  it('is not healthy while a server is stopped or removed, but still serves', async () => {
    await project.compose('stop', '--timeout', '0', 'zk1');
    await run(`znode create /with-two --timeout 60s ${target}`);
    const stopped = await read(`cluster status ${target}`, 10);
    expect(stopped.causes.find(({ member }) => member === 1)?.cause).toContain('its container has exited');
    await project.compose('rm', '--force', '--volumes', 'zk1');
    const removed = await read(`cluster status ${target}`, 10);
    expect(removed.causes.find(({ member }) => member === 1)?.cause).toContain('no container');
  });
});
