/** `--docker` on models of the images in public compose files, running and stopped. */
// @module-tag compose
// @module-tag solr
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { listFatalMatches } from '../support/logs/samples.js';
import { officialService } from '../support/machines/compose-project.js';
import { unpackPackages, ZOOKEEPER_3_4 } from '../support/machines/debian-packages.js';
import { defineMembers, defineModel, MODELS } from '../support/machines/image-models.js';
import { CACHE, SOLR_DISTRIBUTION, SOLR_JDK } from '../support/machines/machine.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { read, run, undoDelete, useProject, waitFor } from '../support/scenarios/compose-commands.js';

const ensembles = useEnsembles();

let packages: string;

beforeAll(async () => {
  packages = await mkdtemp(join(tmpdir(), 'zkd-packages-'));
  await unpackPackages(packages, [...ZOOKEEPER_3_4, 'busybox']);
}, 300_000);
afterAll(() => rm(packages, { recursive: true }));

const define = (name: keyof typeof MODELS) => defineModel(ensembles, MODELS[name], packages);

async function startModel(name: keyof typeof MODELS, size = 1) {
  const service = await define(name);
  const project = await useProject(ensembles, size === 1 ? { first: service } : defineMembers(service));
  await waitFor(project);
  return project;
}

/** Leaves the znode /app/config, and a backup that is named after the project. */
async function expectEverydayWork({ name, target }: { name: string; target: string }): Promise<void> {
  await run(`znode create /app/config x --parents ${target}`);
  await run(`znode rm /app --recursive --yes ${target}`);
  await undoDelete('/app', target);
  expect(await read(`znode get /app/config ${target}`)).toMatchObject({ data: 'x' });
  await run(`cluster backup ${name}.tar.gz --no-verify ${target}`);
  const report = await run(`doctor --all ${target}`);
  expect(report).toMatch(/^(?:Healthy|Serving)/);
  expect(report).not.toMatch(/myid|out of memory|OutOfMemory|--server-config/);
}

it.each(['alpine-3.4', 'wurstmeister', 'debezium', 'strimzi', 'pulsar', 'pinot', 'supervisord'] as const)(
  'the layout %s works, and its files are read when it is stopped',
  async (layout) => {
    const project = await startModel(layout);
    await expectEverydayWork(project);
    await project.compose('stop', '--timeout', '0');
    const target = `${project.target}/first`;
    expect(await run(`znode history /app/config ${target}`, 9)).toContain('deleted');
    const report = await run(`doctor ${target}`, 10);
    expect(report).toMatch(/^Down/);
    expect(report).not.toMatch(/myid|--server-config|trust\.empty/);
  },
);

it.each(['pulsar', 'keeper'] as const)(
  'three members in the layout %s stay one ensemble if one stops',
  async (layout) => {
    const project = await startModel(layout, 3);
    await project.compose('stop', '--timeout', '0', 'first');
    await run(`znode create /app --timeout 60s ${project.target}`);
    const { cluster, causes } = await read(`cluster status ${project.target}`, 10);
    expect(cluster.members).toHaveLength(3);
    expect(causes[0]?.cause).toContain('its container has exited');
  },
);

it.each([1, 3])('a backup of %i servers of 3.4 is restored on the current release', async (size) => {
  const project = await startModel('wurstmeister', size);
  const { name, target } = project;
  await expectEverydayWork(project);
  await run(`cluster backup ${name}-verified.tar.gz ${target}`);
  const copy = ensembles.name();
  await run(`cluster restore ${name}-verified.tar.gz ${copy} --size 1 --client-port auto --image ${IMAGE}`);
  expect(await read(`znode get /app/config --cluster ${copy}`)).toMatchObject({ data: 'x' });
  await run(`cluster down ${copy} --volumes --force`);

  // Any snapshot that a restart writes is too late for this deletion.
  await run(`znode rm /app --recursive --yes ${target}`);
  await project.compose('restart', '--timeout', '0');
  await waitFor(project);
  await undoDelete('/app', target);
  expect(await read(`znode get /app/config ${target}`)).toMatchObject({ data: 'x' });
});

it('a later release without its snapshots still raises the alarm', async () => {
  const project = await useProject(ensembles, { first: officialService() });
  await waitFor(project);
  await docker('exec', `${project.name}-first-1`, 'rm', '/data/version-2/snapshot.0');
  expect(await run(`cluster backup lost.tar.gz ${project.target}`, 1)).toContain('only in memory');
});

it("zkd's scripts work with BusyBox and without find, and leave no process", async () => {
  const project = await startModel('alpine');
  const { name, target } = project;
  const container = `${name}-first-1`;
  await expectEverydayWork(project);
  await run(`znode create ${'/deep'.repeat(100)} --parents ${target}`);
  for (let round = 0; round < 5; round++) await run(`znode tree /deep ${target}`);
  expect(await run(`cluster purge --dry-run ${target}`)).not.toMatch(/unknown|cannot/);
  expect(await run(`doctor --all ${target}`)).toMatch(/^(?:pass|warn) +disk/m);
  await expect.poll(() => docker('exec', container, 'ps', '-o', 'comm')).toMatch(/^COMMAND\njava\nps$/);

  await run(`znode set /app/config later ${target}`);
  await run(`cluster restore ${name}.tar.gz --runbook restore.sh ${target}`);
  await execa('bash', ['restore.sh'], { input: 'yes\nyes\n' });
  expect(await read(`znode get /app/config ${target}`)).toMatchObject({ data: 'x' });
});

it("the server inside a real Solr is found by its project's name, and is healthy", async () => {
  const folder = join(CACHE, 'solr');
  const solr = {
    // This image has nothing that hints at ZooKeeper.
    image: await docker('inspect', '--format', '{{.Id}}', 'zkd/zookeeper-base:bookworm'),
    command: [`${SOLR_DISTRIBUTION}/bin/solr`, 'start', '--foreground', '--force'],
    environment: { JAVA_HOME: SOLR_JDK, SOLR_HOME: '/mnt', SOLR_LOGS_DIR: '/tmp/logs', SOLR_PID_DIR: '/tmp' },
    volumes: [`${folder}:${folder}:ro`, '/mnt'],
  };
  const project = await useProject(ensembles, { search: solr });
  await waitFor(project);
  await expectEverydayWork(project);
  expect(await run(`cluster env ${project.target}`, 6)).toMatch(/only on its own loopback(?![^]*connect to)/);
  const log = await docker('logs', `${project.name}-search-1`);
  expect(log).toContain('CrashOnOutOfMemoryError');
  expect(listFatalMatches(log)).toEqual([]);
  await project.compose('stop', '--timeout', '0');
  const [named] = /--docker \S+/.exec(await run(`znode ls / ${project.target}`, 3)) ?? [];
  expect(await run(`znode history /app/config ${named}`, 9)).toContain('deleted');
});
