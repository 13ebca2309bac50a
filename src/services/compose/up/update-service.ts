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

/** What was known about the service at the time of the plan. */
interface KnownState {
  readonly before: readonly ContainerDetails[];
  /** Whether its containers needed no change. */
  readonly isCurrent: boolean;
  readonly hasNewKeys: boolean;
}

export async function updateService(
  service: ProjectService,
  known: KnownState,
  request: ProjectUpRequest,
  context: ProjectUpContext,
): Promise<ServiceChange> {
  const { project, compose } = request;
  const { before, hasNewKeys } = known;
  const files = new ServiceFiles(service, request, context);
  if (isJob(service)) {
    await step(context, `run ${service.name}`, async () => {
      await awaitEarlierJob(service.lock, before, context);
      const input = { project, compose, startFiles: await files.planStart(before) };
      await runJob(service.lock, await prepareJobContainer(service, input, context), context);
    });
    return describeJob(service);
  }
  const startFiles = (await mayStartContainers(service, known, context)) ? await files.planStart(before) : undefined;
  const change = toServiceChange(await convergeService(service, { project, compose, startFiles }, context));
  const hasLaterSteps = service.configFiles.length > 0 || service.dependencies.some(({ restarts }) => restarts);
  if (before.length === 0 || !hasLaterSteps) return change;

  const observed = await observeProject(project, context.engine);
  const running = observed.containers.get(service.name)?.filter(({ state }) => state === 'running') ?? [];
  // The others have got their files before their start, unless a delivery of those keys had failed.
  const hasKept = running.some((container) => before.some((old) => isSameRun(old, container)));
  const needsDelivery = hasKept || (running.length > 0 && startFiles?.template !== undefined);
  const delivered: string[] = [];
  for (const file of needsDelivery ? service.configFiles : []) {
    const isDue = hasNewKeys || (await files.isOutdated(file, running));
    if (isDue && (await files.deliver(file, running))) delivered.push(file.path);
  }
  const due = listDueRestarts(service, observed);
  if (due.length > 0) await restartService(service, due, compose, context);
  return withSteps(withSteps(change, describeDelivery(delivered)), describeRestart(due));
}

const isSameRun = (old: ContainerDetails, current: ContainerDetails | undefined): boolean =>
  current?.state === 'running' && old.id === current.id && old.startedAt === current.startedAt;

/** Planning the files reads them from each container, which is slow. */
async function mayStartContainers(
  { sharing }: ProjectService,
  { before, isCurrent }: KnownState,
  { engine }: ProjectUpContext,
): Promise<boolean> {
  if (!isCurrent || sharing) return true;
  const unchanged = await Promise.all(before.map(async (old) => isSameRun(old, await engine.findContainer(old.id))));
  return unchanged.includes(false);
}
