/** `compose down`: removes the balancers, the applications, the file's ZooKeeper, and last the network. */
import type { ActionContext } from '../../../action-context.js';
import { takeDown, type DownResult } from '../../../cluster/index.js';
import { COMPOSE_LABEL, isUp, shutDownContainer, type ContainerSummary } from '../../../engine/index.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import type { ChangePlan } from '../../../runtime/change.js';
import { step } from '../../../runtime/step-observer.js';
import type { Compose, Project } from '../project/index.js';
import { findDefaultNetwork, findOwnEnsemble, type ProjectZooKeeper } from '../zookeeper/index.js';
import { serviceOf, takeInventory, type Inventory } from './inventory.js';
import { describeAnonymousData, describeFormerEnsemble, describeLeftovers } from './warnings.js';

interface DownRequest {
  readonly project: Project;
  readonly compose: Compose;
  readonly zookeeper: ProjectZooKeeper;
  readonly volumes: boolean;
}

interface DownContext extends ActionContext {
  readonly stopAgents: () => Promise<void>;
}

export interface ProjectDownResult {
  readonly project: string;
  readonly changed: boolean;
  readonly dryRun: boolean;
  /** The ensemble of `x-zkd.cluster`, or null if the file has none. */
  readonly cluster: string | null;
  /** The names of what was removed, or would be in a dry run. */
  readonly balancers: readonly string[];
  readonly containers: readonly string[];
  readonly volumes: readonly string[];
  readonly networks: readonly string[];
}

type Removed = Pick<ProjectDownResult, 'balancers' | 'containers' | 'volumes' | 'networks'>;

const ALL_PROFILES = ['--profile', '*'];

const namesOf = (containers: readonly ContainerSummary[]): string[] => containers.map(({ name }) => name).sort();

/** Rejects before any change if the ensemble is not the project's, or if its removal would lose data. */
export async function planDown(request: DownRequest, context: DownContext): Promise<ChangePlan<ProjectDownResult>> {
  const { project, zookeeper, volumes } = request;
  if (zookeeper.kind === 'managed') await findOwnEnsemble(project, context.engine);
  const [before, ensemble] = await Promise.all([
    takeInventory(project, zookeeper, context.engine),
    removeEnsemble(request, context, { dryRun: true }),
  ]);
  const mounted = [...project.services, ...project.inactiveServices].flatMap(({ mounts }) => mounts);
  const planned: Removed = {
    balancers: namesOf(before.balancers),
    containers: namesOf([...before.applications, ...before.servers]),
    volumes: before.volumes.filter((name) => volumes && mounted.some(({ source }) => source === name)),
    networks: before.networks,
  };
  return {
    steps: describeSteps(planned, ensemble, volumes),
    warnings: [
      ...(volumes ? [] : describeAnonymousData(before, mounted)),
      ...(await describeFormerEnsemble(project, context)),
    ],
    preview: () => toResult(project, planned, ensemble, { dryRun: true }),
    apply: () => removeProject(request, before, context),
  };
}

async function removeProject(
  request: DownRequest,
  before: Inventory,
  context: DownContext,
): Promise<ProjectDownResult> {
  const { project, compose, zookeeper, volumes } = request;
  await settleAll(before.balancers.map((balancer) => removeBalancer(balancer, context)));
  await step(context, 'remove the containers of the project', async () => {
    // An application may need ZooKeeper while it shuts down, even if it does not declare that dependency.
    const running = new Set(before.applications.filter(isUp).map(serviceOf));
    if (before.servers.length > 0 && running.size > 0) await compose.run([...ALL_PROFILES, 'stop', ...running]);
    await context.stopAgents();
    // COMPOSE_REMOVE_ORPHANS would also remove a ZooKeeper that has left the file.
    await compose.run([...ALL_PROFILES, 'down', '--remove-orphans=false', ...(volumes ? ['--volumes'] : [])]);
  });
  const ensemble = await removeEnsemble(request, context, { dryRun: false });
  await removeDefaultNetwork(project, context);
  const after = await takeInventory(project, zookeeper, context.engine);
  for (const warning of describeLeftovers(after, compose)) context.observer.warn(warning);
  const gone = (select: (inventory: Inventory) => readonly string[]): string[] =>
    select(before).filter((name) => !select(after).includes(name));
  const removed: Removed = {
    balancers: namesOf(before.balancers),
    containers: gone(({ applications, servers, orphans }) => namesOf([...applications, ...servers, ...orphans])),
    volumes: gone((inventory) => inventory.volumes),
    networks: gone(({ networks }) => networks),
  };
  return toResult(project, removed, ensemble, { dryRun: false });
}

function removeBalancer(container: ContainerSummary, context: ActionContext): Promise<void> {
  return step(context, `remove balancer ${container.name}`, async () => {
    if (isUp(container)) await shutDownContainer(container, context);
    await context.engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
  });
}

async function removeEnsemble(
  { zookeeper, volumes }: DownRequest,
  context: ActionContext,
  { dryRun }: { readonly dryRun: boolean },
): Promise<DownResult | undefined> {
  if (zookeeper.kind !== 'managed') return undefined;
  return takeDown({ name: zookeeper.cluster, volumes, force: false, dryRun }, context);
}

/** Compose leaves the network while the members use it, and ignores it if no service does. */
async function removeDefaultNetwork(project: Project, { engine }: ActionContext): Promise<void> {
  const network = await findDefaultNetwork(project, engine);
  if (network?.labels[COMPOSE_LABEL.project] !== project.name) return;
  // A stopped container could not start again without its network.
  const containers = await engine.listContainers({});
  const isUsed = containers.some(({ networks }) => networks.some(({ name }) => name === network.name));
  if (!isUsed) await engine.removeNetwork(network.id);
}

function describeSteps(planned: Removed, ensemble: DownResult | undefined, removesData: boolean): string[] {
  const data = removesData ? 'with its data' : 'but keep its data';
  return [
    ...planned.balancers.map((name) => `remove balancer ${name}`),
    ...planned.containers.map((name) => `remove container ${name}`),
    ...planned.volumes.map((name) => `remove volume ${name}`),
    ...(ensemble?.changed ? [`remove ensemble ${ensemble.cluster}, ${data}`] : []),
    ...planned.networks.map((name) => `remove network ${name}`),
  ];
}

function toResult(
  project: Project,
  removed: Removed,
  ensemble: DownResult | undefined,
  { dryRun }: { readonly dryRun: boolean },
): ProjectDownResult {
  const changed = ensemble?.changed === true || Object.values(removed).some((names) => names.length > 0);
  return { project: project.name, changed, dryRun, cluster: ensemble?.cluster ?? null, ...removed };
}
