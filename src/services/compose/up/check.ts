/** The checks of `compose up` that need neither ZooKeeper nor a build or pull. */
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { rejectResourceDrift, type ProjectService } from '../project/index.js';
import { rejectSecondZooKeeper } from '../zookeeper/index.js';
import { listApplications, registeredNameOf, type ProjectUpRequest } from './context.js';
import { listAwaitedServices, rejectUncheckedDependencies } from './health-checks.js';
import { changesImage, planImages } from './image-plan.js';
import { findImages } from './images.js';

/** Rejects with `usage` if the keys of a service contradict each other, and like `rejectResourceDrift`. */
export async function checkProject(request: ProjectUpRequest, engine: Engine): Promise<void> {
  for (const service of listApplications(request)) {
    const problem = findProblem(service);
    if (problem !== undefined)
      throw new ZkdError('usage', `Service "${service.name}" ${problem}`, { details: { service: service.name } });
  }
  await rejectSecondZooKeeper(request, engine);
  await checkDependencies(request, engine);
  await rejectResourceDrift(request.project, engine, request.compose);
}

/** An image that is about to be built or pulled is checked after that. */
async function checkDependencies({ project, builds }: ProjectUpRequest, engine: Engine): Promise<void> {
  if (listAwaitedServices(project).length === 0) return;
  const images = await findImages(project.services, engine);
  const plan = planImages(project.services, images, builds);
  rejectUncheckedDependencies(project, new Map([...images].filter(([name]) => !changesImage(plan, name))));
}

function findProblem(service: ProjectService): string | undefined {
  const { lock, replicas, balancer, networks, hasRestartPolicy } = service;
  if (lock !== undefined && replicas > 1) return 'has x-zkd.lock, so it cannot have more than one replica';
  if (lock !== undefined && hasRestartPolicy)
    return 'has x-zkd.lock and a restart policy, with which the engine would start it without the lock';
  if (balancer && registeredNameOf(service) === undefined)
    return 'has x-zkd.balancer, but is not registered: add the label zkd.service';
  if (balancer && networks.length === 0) return 'has x-zkd.balancer, but no network that the balancer could join';
  return undefined;
}
