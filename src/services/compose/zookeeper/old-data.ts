/** Protects the data of the ZooKeeper that a project had before its file gained `x-zkd.cluster`. */
import type { ActionContext } from '../../../action-context.js';
import { projectEnsembleName } from '../../../cluster/index.js';
import {
  COMPOSE_LABEL,
  dnsNamesOf,
  hasLostNetwork,
  isUp,
  shutDownContainer,
  type ContainerDetails,
  type Engine,
} from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { Question } from '../../../runtime/consent.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { hasServerImage, startsServer } from '../../../servers/access/index.js';
import { observeProject, type Compose, type ObservedProject, type Project } from '../project/index.js';
import { ALIAS } from './ensemble.js';
import { findDefaultNetwork } from './network.js';

export interface OldData {
  readonly servers: readonly ContainerDetails[];
  /** The volumes with ZooKeeper's files, if no server's container is left. */
  readonly volumes: readonly string[];
  /** The project's containers that have to stop before zkd creates the ensemble for an import. */
  readonly running: readonly ContainerDetails[];
}

/** Returns the project's servers that have run. */
export function findOldServers(project: Project, observed: ObservedProject): ContainerDetails[] {
  const isServer = (container: ContainerDetails): boolean =>
    startsServer(container) || (hasServerImage(container) && hasAlias(container, project));
  return [...observed.containers.values()].flat().filter((each) => each.state !== 'created' && isServer(each));
}

const hasAlias = (container: ContainerDetails, { defaultNetwork }: Project): boolean =>
  dnsNamesOf(container, defaultNetwork).includes(ALIAS);

const listAllServices = ({ services, inactiveServices }: Project) => [...services, ...inactiveServices];

/** Returns whether a server has the ensemble's host name again, because the file went back to it for a while. */
export async function hasReturnedServer(project: Project, engine: Engine): Promise<boolean> {
  const network = await findDefaultNetwork(project, engine);
  if (!network) return false;
  const servers = findOldServers(project, await observeProject(project, engine));
  return servers.some((server) => hasAlias(server, project) && server.networks.some(({ id }) => id === network.id));
}

/** Returns the project's volumes that no service of the file mounts. */
export async function listUnusedVolumes(project: Project, engine: Engine): Promise<string[]> {
  const volumes = await engine.listVolumes({ labels: { [COMPOSE_LABEL.project]: project.name } });
  const mounted = listAllServices(project).flatMap(({ mounts }) => mounts.map(({ source }) => source));
  const names = volumes.map(({ name }) => name);
  return names.filter((name) => !mounted.includes(name)).sort();
}

/** Stops and disconnects the servers that have left the file, so that the members can have their host name. */
export async function releaseAlias(
  project: Project,
  servers: readonly ContainerDetails[],
  context: ActionContext,
): Promise<void> {
  const inFile = listAllServices(project).map(({ name }) => name);
  const hasLeft = ({ labels }: ContainerDetails): boolean => !inFile.includes(labels[COMPOSE_LABEL.service] ?? '');
  const holders = servers.filter((server) => hasLeft(server) && hasAlias(server, project));
  const network = holders.length > 0 && (await findDefaultNetwork(project, context.engine));
  if (!network) return;
  for (const holder of holders) {
    if (isUp(holder)) await shutDownContainer(holder, context);
    await context.engine.disconnectNetwork(network.id, holder.id);
  }
}

/** Returns the servers that `releaseAlias` has disconnected and that are back in the file, with their host names. */
export function findDisconnectedServers(
  names: readonly string[],
  project: Project,
  observed: ObservedProject,
): { readonly container: ContainerDetails; readonly aliases: readonly string[] }[] {
  const services = project.services.filter(({ name }) => names.includes(name));
  return services.flatMap(({ name, hostNames }) => {
    const aliases = hostNames.get(project.defaultNetwork);
    if (!aliases) return [];
    const lost = (observed.containers.get(name) ?? []).filter((each) => hasLostNetwork(each, project.defaultNetwork));
    return lost.map((container) => ({ container, aliases }));
  });
}

export function emptyEnsembleQuestion(project: Project, old: OldData, compose: Compose): Question {
  const cluster = projectEnsembleName(project.name);
  const containers = old.servers.map(({ name }) => name);
  const places = [...containers, ...old.volumes].join(', ');
  const finding = `The applications would start on the ensemble "${cluster}" without the data that the project's earlier ZooKeeper has in ${places}`;
  const error = new ZkdError('refused', finding, {
    suggestions: [
      ...suggestImport(cluster, old, compose),
      'To start without that data, run the same command with --yes',
    ],
    details: { cluster, containers, volumes: old.volumes, flag: '--yes' },
  });
  return { text: `${finding}. Continue without that data?`, noTerminalError: error, declinedError: error };
}

function suggestImport(cluster: string, { servers, volumes, running }: OldData, compose: Compose): Suggestion[] {
  const origins = [
    ...servers.flatMap(({ name }) => ['--from-container', name]),
    ...volumes.flatMap((name) => ['--from-volume', name]),
  ];
  const restore = cmd`zkd cluster restore ${cluster} ${origins} --replace`;
  const last = advice`Then start the applications: ${compose.suggestZkd('up')}`;
  if (running.length === 0) return [advice`To import the data, which replaces the ensemble's: ${restore}`, last];
  return [
    advice`To import the data, first stop the project: ${cmd`docker stop ${running.map(({ name }) => name)}`}`,
    advice`Create the ensemble, which starts no application yet: ${compose.suggestZkd('up')}`,
    advice`Import the data, which replaces the ensemble's: ${restore}`,
    last,
  ];
}
