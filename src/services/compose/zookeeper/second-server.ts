/** Keeps a project from getting two ZooKeepers when its file changes between an ensemble and a service. */
import { projectEnsembleName } from '../../../cluster/index.js';
import { COMPOSE_LABEL, isUp, type Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { observeProject, type Compose, type Project } from '../project/index.js';
import type { ProjectZooKeeper } from './choose.js';
import { ALIAS } from './ensemble.js';

interface ProjectRequest {
  readonly project: Project;
  readonly compose: Compose;
  readonly zookeeper: ProjectZooKeeper;
}

/** Rejects with `usage` if the file has both, and with `refused` while the ensemble of an earlier file has members. */
export async function rejectSecondZooKeeper(request: ProjectRequest, engine: Engine): Promise<void> {
  const { project, zookeeper } = request;
  if (zookeeper.kind === 'managed') rejectTakenAlias(project);
  if (zookeeper.kind === 'service') await rejectFormerEnsemble(request, zookeeper.services, engine);
}

function rejectTakenAlias({ services, inactiveServices, defaultNetwork, cluster }: Project): void {
  const aliases = [ALIAS, ...(cluster?.settings.alias ?? [])];
  for (const { name, hostNames } of [...services, ...inactiveServices]) {
    const taken = hostNames.get(defaultNetwork)?.find((host) => aliases.includes(host.toLowerCase()));
    if (taken === undefined) continue;
    throw new ZkdError('usage', `Service "${name}" has the host name "${taken}", which x-zkd.cluster needs`, {
      suggestions: [
        'If the ensemble replaces that service, remove it from the file, with the depends_on entries that name it',
        'Otherwise, give the service another name on the default network, or remove x-zkd.cluster',
      ],
      details: { service: name },
    });
  }
}

async function rejectFormerEnsemble(
  request: ProjectRequest,
  services: readonly string[],
  engine: Engine,
): Promise<void> {
  const { project, compose } = request;
  const cluster = projectEnsembleName(project.name);
  const members = await engine.listContainers({ 'zkd.cluster': cluster, 'zkd.project': project.name });
  if (members.length === 0) return;
  const down = cmd`zkd cluster down ${cluster}`;
  const removal = advice`Remove the ensemble, whose data stays in its volumes: ${down}`;
  const steps = (await hasOwnData(project, services, engine))
    ? [advice`To go back to the service's earlier data, remove the ensemble, whose data stays in its volumes: ${down}`]
    : suggestMove(request, services, removal, members.every(isUp));
  const message = `The file has its own ZooKeeper service (${services.join(', ')}), but the project still has the ensemble "${cluster}"`;
  throw new ZkdError('refused', message, {
    suggestions: [...steps, advice`Then start the applications: ${compose.suggestZkd('up')}`],
    details: { cluster },
  });
}

/** Returns whether the servers have run. After a `down`, only the volumes that no other service mounts show that. */
async function hasOwnData(project: Project, servers: readonly string[], engine: Engine): Promise<boolean> {
  const [{ containers }, volumes] = await Promise.all([
    observeProject(project, engine),
    engine.listVolumes({ labels: { [COMPOSE_LABEL.project]: project.name } }),
  ]);
  if (servers.flatMap((name) => containers.get(name) ?? []).some(({ state }) => state !== 'created')) return true;
  const services = [...project.services, ...project.inactiveServices];
  return volumes.some((volume) => {
    const users = services.filter(({ mounts }) => mounts.some(({ source }) => source === volume.name));
    return users.length > 0 && users.every(({ name }) => servers.includes(name));
  });
}

function suggestMove(
  { project, compose }: ProjectRequest,
  services: readonly string[],
  removal: Suggestion,
  isRunning: boolean,
): Suggestion[] {
  const cluster = projectEnsembleName(project.name);
  const file = `${cluster}.jsonl`;
  const servers = ['--docker', `${project.name}/`];
  return [
    advice`To move the data, first stop the applications: ${compose.suggest(['stop'])}`,
    ...(isRunning ? [] : [advice`Start the ensemble: ${cmd`zkd cluster start ${cluster}`}`]),
    advice`Export the data: ${cmd`zkd znode export / ${file} --cluster ${cluster}`}`,
    removal,
    advice`Start the service: ${compose.suggest(['up', '--detach', ...services])}`,
    advice`Wait until it serves: ${cmd`zkd cluster wait ${servers}`}`,
    advice`Import the data: ${cmd`zkd znode import ${file} ${servers}`}`,
  ];
}
