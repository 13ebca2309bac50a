/** Decides which ZooKeeper a project uses. */
import { projectEnsembleName } from '../../../cluster/index.js';
import { COMPOSE_LABEL, type Engine } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { isServerCommand } from '../../../servers/access/index.js';
import type { Compose, Project } from '../project/index.js';
import { hasClientPort, readCandidates, selectServers } from './recognize-services.js';

export type ProjectZooKeeper =
  | { readonly kind: 'managed'; readonly cluster: string }
  | { readonly kind: 'service'; readonly services: string[] }
  /** `warning` says why a service that looks like a ZooKeeper is not used. */
  | { readonly kind: 'external'; readonly warning?: string };

export async function findProjectZooKeeper(
  project: Project,
  compose: Compose,
  engine: Engine,
): Promise<ProjectZooKeeper> {
  if (project.cluster) return { kind: 'managed', cluster: projectEnsembleName(project.name) };
  const active = await readCandidates(project, 'active', compose, engine);
  const services = selectServers(active);
  if (services.length > 0) return { kind: 'service', services };

  const inactive = selectServers(await readCandidates(project, 'inactive', compose, engine));
  const withPort = active.filter(hasClientPort).map(({ name }) => name);
  for (const names of [inactive, withPort])
    if (await runsServer(project, names, engine)) return { kind: 'service', services: names };
  return { kind: 'external', warning: describeUnused(inactive, withPort) };
}

/** Returns whether a container of these services has the process of a server. */
async function runsServer(project: Project, services: readonly string[], engine: Engine): Promise<boolean> {
  if (services.length === 0) return false;
  const containers = await engine.listContainers({ [COMPOSE_LABEL.project]: project.name });
  const running = containers.filter(
    ({ state, labels }) => state === 'running' && services.includes(labels[COMPOSE_LABEL.service] ?? ''),
  );
  const onError = ignoreError('The container may have stopped meanwhile', { fallback: [] });
  const processes = await Promise.all(running.map(({ id }) => engine.listProcesses(id).catch(onError)));
  return processes.flat().some(isServerCommand);
}

function describeUnused([inactive]: readonly string[], [withPort]: readonly string[]): string | undefined {
  if (inactive !== undefined)
    return `the ZooKeeper service "${inactive}" is in an inactive profile, and does not run. To start it, pass --profile`;
  if (withPort === undefined) return undefined;
  return `service "${withPort}" has port 2181, but no other sign of a ZooKeeper. If it is one, name it "zookeeper"`;
}
