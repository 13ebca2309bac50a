/** A compose project in a temporary folder, on which a test runs `zkd compose` and `docker compose`. */
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { stringify } from 'yaml';
import { stopBackgroundAgents } from './background-agents.js';
import { removeTestEnsemble } from './ensembles.js';
import { COMPOSE } from './machines/machine.js';
import { docker, type Ensembles } from './scenario.js';
import { resultOf, startZkd, type ZkdOptions, type ZkdResult } from './zkd.js';

export interface TestProject {
  /** It is also the name of the folder, so compose uses it by default. */
  readonly name: string;
  readonly folder: string;
  /** The variables with which `docker compose` is the Compose of the tests. */
  readonly env: Readonly<Record<string, string>>;
  /** Writes compose.yaml, or another file of the folder. An object is written as YAML. */
  write(content: object | string, path?: string): Promise<void>;
  /** Starts any zkd command in the project's folder: `start(['compose', 'up'])`. */
  start(args: readonly string[], options?: ZkdOptions): ReturnType<typeof startZkd>;
  /** Runs any zkd command in the project's folder. */
  zkd(args: readonly string[], options?: ZkdOptions): Promise<ZkdResult>;
  /** Runs `docker compose`, and returns its stdout. Rejects if it fails. */
  compose(...args: string[]): Promise<string>;
  /** Builds a stand-in for an application's image from a Dockerfile, and returns its name. A tag can be built again. */
  buildImage(tag: string, dockerfile: string): Promise<string>;
}

/** Creates a project, which is removed after the test file with its ensemble, balancers, agents and images. */
export async function createProject(ensembles: Ensembles, file?: object | string): Promise<TestProject> {
  const name = ensembles.name();
  const parent = await mkdtemp(join(tmpdir(), 'zkd-compose-'));
  const folder = join(parent, name);
  const env = { DOCKER_CONFIG: join(parent, 'docker'), ZKD_PULL: 'never' };
  await mkdir(folder);
  await mkdir(join(env.DOCKER_CONFIG, 'cli-plugins'), { recursive: true });
  await symlink(COMPOSE, join(env.DOCKER_CONFIG, 'cli-plugins/docker-compose'));
  ensembles.defer(() => rm(parent, { recursive: true }));
  ensembles.defer(() => removeProject(name, ensembles));
  const project: TestProject = {
    name,
    folder,
    env,
    async write(content, path = 'compose.yaml') {
      await mkdir(dirname(join(folder, path)), { recursive: true });
      await writeFile(join(folder, path), typeof content === 'string' ? content : stringify(content));
    },
    start: (args, options = {}) => startZkd(args, { ...options, cwd: folder, env: { ...env, ...options.env } }),
    zkd: async (args, options) => resultOf(await project.start(args, options)),
    compose: async (...args) => (await execa('docker', ['compose', ...args], { cwd: folder, env })).stdout,
    async buildImage(tag, dockerfile) {
      const image = `${name}-app:${tag}`;
      await execa('docker', ['build', '--quiet', '--force-rm', '--tag', image, '-'], { input: dockerfile });
      return image;
    },
  };
  if (file !== undefined) await project.write(file);
  return project;
}

/** Removes what is named after the project, and all containers on its networks. This needs no valid file. */
async function removeProject(name: string, { engine }: Ensembles): Promise<void> {
  const isOwn = (resource: { readonly name: string }): boolean => resource.name.includes(name);
  const containers = (await engine.listContainers({})).filter(
    (container) =>
      isOwn(container) || container.networks.some(isOwn) || container.labels['com.docker.compose.project'] === name,
  );
  const clusters = new Set([name, ...containers.filter(isOwn).flatMap(({ labels }) => labels['zkd.cluster'] ?? [])]);
  const ownClusters = [...clusters].filter((cluster) => cluster.includes(name));
  await stopBackgroundAgents(ownClusters);
  await Promise.all(containers.map(({ id }) => engine.removeContainer(id, { force: true, anonymousVolumes: true })));
  for (const cluster of ownClusters) await removeTestEnsemble(engine, cluster);
  for (const volume of (await engine.listVolumes({})).filter(isOwn)) await engine.removeVolume(volume.name);
  for (const { id } of (await engine.listNetworks({})).filter(isOwn)) await engine.removeNetwork(id);
  const images = await docker('images', '--format', '{{.Repository}}:{{.Tag}}', `${name}-*`);
  if (images !== '') await docker('rmi', ...images.split('\n'));
}
