/** Everyday commands on a project that real compose has started from the working directory. */
// @module-tag compose
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../support/free-port.js';
import {
  officialService,
  removeProject,
  startProject,
  type ComposeProject,
} from '../support/machines/compose-project.js';
import { docker, useEnsembles } from '../support/scenario.js';
import { HAPROXY } from '../support/scenarios/balanced-services.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
let project: ComposeProject;
let address: string;
let folder: string;

async function run(command: string, exitCode = 0) {
  const result = await zkd(command.split(' '), { env: { XDG_CONFIG_HOME: folder } });
  expect(result.exitCode, `${command}: ${result.stdout}\n${result.stderr}`).toBe(exitCode);
  return result;
}

const read = async (command: string): Promise<unknown> => JSON.parse((await run(`${command} --json`)).stdout);

const previousFolder = process.cwd();

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-habits-'));
  process.chdir(folder);
  address = `127.0.0.1:${await freePort()}`;
  project = await startProject(ensembles, { zookeeper: { ...officialService(), ports: [`${address}:2181`] } });
  await run('remote add shop --docker . --protect');
  await run('cluster wait shop --timeout 150s');
}, 180_000);

afterAll(async () => {
  process.chdir(previousFolder);
  await removeProject(project);
  await rm(folder, { recursive: true });
});

it('cluster env prints the published port, and clears the managed ensemble', async () => {
  expect(await read('cluster env --docker .')).toEqual({
    ZKD_CONNECT: address,
    ZKD_CLUSTER: '',
    ZOOKEEPER_INTERNAL_CONNECT: `${project.name}-zookeeper-1:2181`,
    HOSTS_ENTRY: '',
    ZKD_TLS_CLUSTER: '',
  });
  expect((await run('cluster env shop --quiet')).stderr).toContain('protected remote');
});

it('cluster ls mentions the project only on stderr', async () => {
  const { stdout, stderr } = await run('cluster ls');
  expect(stdout).not.toContain(project.name);
  expect(stderr).toContain(`zkd cluster status --docker ${project.name}`);
});

it('lb rm finds the balancer of the remote by its servers', async () => {
  const { name } = project;
  await run(
    `lb up ${name} --connect ${address} --network ${name}_default --image ${HAPROXY} --publish 127.0.0.1:${await freePort()}`,
  );
  ensembles.defer(() => docker('rm', '--force', `zkd-lb-${name}`));
  await run('remote add tenant --docker . --chroot /tenant');
  await run(`lb rm ${name} --force --cluster tenant`, 3);
  await run(`lb rm ${name} --force --cluster shop`);
});

it('cluster fault suggests commands of docker that work', async () => {
  const { stderr } = await run('cluster fault --docker . pause leader', 2);
  const commands = Array.from(stderr.matchAll(/ docker (.*pause .*)/g), ([, words = '']) => words.split(' '));
  expect(commands).toHaveLength(2);
  for (const words of commands) await docker(...words);
});

it('a runbook names the project instead of the folder, and checks the settings of a remote', async () => {
  await run('cluster backup zk.tar.gz --no-verify --cluster shop');
  await run('cluster restore zk.tar.gz --runbook folder.sh --docker .');
  expect(await readFile('folder.sh', 'utf8')).toMatch(new RegExp(`TARGET=\\([^)]*${project.name}`));
  await run('cluster restore zk.tar.gz shop --runbook remote.sh');
  expect(await readFile('remote.sh', 'utf8')).toContain(`"docker": "${project.name}`);
});

it('the agent of this folder can be stopped after compose down', async () => {
  await run('containers agent --explicit --detach --docker .');
  onTestFinished(async () => {
    await run(`containers agent --stop --docker ${project.name}`);
  });
  await removeProject(project);
  expect(await read('containers agent --stop --docker .')).toMatchObject({ changed: true });
});

it('cluster env says that no port is published', async () => {
  project.services['zookeeper'] = officialService();
  await project.compose('up', '--detach', '--timeout', '0');
  expect((await run('cluster env shop', 6)).stderr).toContain('does not publish its client port 2181');
});

it('cluster wait warns once why a container has exited, and keeps waiting', async () => {
  project.services['zookeeper'] = officialService({ ZOO_TICK_TIME: 'soon' });
  await project.compose('up', '--detach', '--timeout', '0');
  await docker('wait', `${project.name}-zookeeper-1`);
  const { stderr } = await run('cluster wait shop --timeout 3s', 7);
  expect(stderr.match(/Warning: Container .* has exited with code 2: .*soon/g), stderr).toHaveLength(1);
});
