/** Brings one service to what the file says, once its dependencies are met. */
import type { ContainerDetails } from '../../../engine/index.js';
import { step } from '../../../runtime/step-observer.js';
import { observeProject, type ProjectService } from '../project/index.js';
import { convergeService, prepareJobContainer } from '../replicas/index.js';
import type { ProjectUpContext, ProjectUpRequest } from './context.js';
import { describeDelivery, describeJob, describeRestart, isJob } from './describe.js';
import { ServiceFiles } from './files.js';
import { awaitEarlierJob, runJob } from './job.js';
import { listDueRestarts, restartService } from './restarts.js';
import { toServiceChange, withSteps, type ServiceChange } from './result.js';

/** `before` has the service's containers from the time of the plan. */
export async function updateService(
  service: ProjectService,
  before: readonly ContainerDetails[],
  request: ProjectUpRequest,
  context: ProjectUpContext,
): Promise<ServiceChange> {
  const { project, compose } = request;
  const files = new ServiceFiles(service, request, context);
  const input = { project, compose, startFiles: await files.planStart(before) };
  if (isJob(service)) {
    await step(context, `run ${service.name}`, async () => {
      await awaitEarlierJob(service.lock, before, context);
      await runJob(service.lock, await prepareJobContainer(service, input, context), context);
    });
    return describeJob(service);
  }
  const change = toServiceChange(await convergeService(service, input, context));
  const hasLaterSteps = service.configFiles.length > 0 || service.dependencies.some(({ restarts }) => restarts);
  if (before.length === 0 || !hasLaterSteps) return change;

  const observed = await observeProject(project, context.engine);
  const running = observed.containers.get(service.name)?.filter(({ state }) => state === 'running') ?? [];
  // The others have got their files before their start.
  const kept = running.filter(({ id, startedAt }) =>
    before.some((old) => old.id === id && old.startedAt === startedAt),
  );
  const needsDelivery = kept.length > 0 || input.startFiles?.template !== undefined;
  const delivered: string[] = [];
  for (const file of needsDelivery ? service.configFiles : [])
    if (await files.deliver(file, running)) delivered.push(file.path);
  const due = listDueRestarts(service, observed);
  if (due.length > 0) await restartService(service, due, compose, context);
  return withSteps(withSteps(change, describeDelivery(delivered)), describeRestart(due));
}
