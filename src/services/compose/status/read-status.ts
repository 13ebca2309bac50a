/** Reads the status of a project. This changes nothing, and starts no agent. */
import type { ActionContext } from '../../../action-context.js';
import type { Engine } from '../../../engine/index.js';
import type { ProcessCheck } from '../../registry/index.js';
import { readServicesStatus, unknownStatus, type ServicesStatus } from '../../status/index.js';
import { findResourceDrift, observeProject, type Compose, type Project } from '../project/index.js';
import { findOrphans, type BalancerContext, type KeysRequest } from '../up/index.js';
import type { ProjectZooKeeper } from '../zookeeper/index.js';
import { compareService, type ProjectDifference } from './compare-services.js';
import { compareBalancer, compareEnsemble, compareKeys } from './compare-settings.js';
import { describeDeployment } from './remedies.js';

export interface ServingZooKeeper {
  readonly context: BalancerContext;
  /** Whether all members are healthy. */
  readonly isHealthy: boolean;
  readonly isRunning: ProcessCheck;
}

export interface ProjectStatusRequest extends KeysRequest {
  readonly project: Project;
  readonly compose: Compose;
  readonly zookeeper: ProjectZooKeeper;
  /** Or else why ZooKeeper cannot be read. */
  readonly serving: ServingZooKeeper | string;
}

export interface ProjectStatus extends ServicesStatus {
  readonly differences: readonly ProjectDifference[];
}

export async function readProjectStatus(request: ProjectStatusRequest, context: ActionContext): Promise<ProjectStatus> {
  const { project, zookeeper, serving } = request;
  const comparing = compareResources(project, context.engine);
  if (typeof serving === 'string') return { ...unknownStatus(serving), differences: await comparing };
  const [services, ...differences] = await Promise.all([
    readOwnServices(request, serving),
    serving.isHealthy && zookeeper.kind === 'managed'
      ? compareEnsemble(project, serving.context.timeoutMs, context)
      : [],
    comparing,
    compareKeys(request, serving.context),
    ...project.services.map((service) => compareBalancer(service, request, serving.context)),
  ]);
  return { ...services, differences: differences.flat() };
}

function readOwnServices(
  { project, compose, zookeeper }: ProjectStatusRequest,
  { context, isRunning }: ServingZooKeeper,
): Promise<ServicesStatus> {
  const { engine, session, root, signal } = context;
  const names = project.services.flatMap(({ registeredNames }) => registeredNames);
  const startsAgent = zookeeper.kind !== 'external' || context.cluster !== undefined;
  const deployment = describeDeployment(project, compose.suggestZkd('up'), startsAgent);
  return readServicesStatus({
    engine,
    registries: [{ session, root, identity: context, deployment }],
    selects: (name, containers) => names.includes(name) || containers.some(deployment.includes),
    isRunning,
    signal,
  });
}

async function compareResources(project: Project, engine: Engine): Promise<ProjectDifference[]> {
  const [observed, drift] = await Promise.all([observeProject(project, engine), findResourceDrift(project, engine)]);
  const orphans = await findOrphans(project, observed, engine);
  return [
    ...drift.map(({ kind, name }) => ({ service: null, message: `the ${kind} "${name}" has another definition` })),
    ...project.services.flatMap((service) => compareService(service, observed)),
    ...orphans.map(({ kind, name }) => ({ service: null, message: `the ${kind} "${name}" has left the file` })),
  ];
}
