/** Brings the containers of one service to what the file says. */
import { isUp, shutDownContainer, type ContainerDetails } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import {
  ImageFiles,
  removeAbandonedImageReaders,
  withServiceLease,
  type DeploymentContext,
} from '../../deployment/index.js';
import { listServices } from '../../registry/index.js';
import { awaitReturn, isBeingReplaced, planUndrain, releaseAbandonedDrains } from '../../serving/index.js';
import type { ProjectService } from '../project/index.js';
import { createUpTo, listContainers, startAll, writeFiles } from './launch.js';
import { decide } from './plan-service.js';
import type { ServiceInput, ServicePlan, ServiceRun } from './plan.js';
import { recreate, restoreNames } from './recreate.js';
import { removeContainers, removeStaleMarks } from './remove.js';
import { replaceReplicas } from './replace.js';
import type { Schedule } from './schedule.js';
import { isRegistered, leaseNameOf, observeService, type ServiceState } from './state.js';

/**
 * Observes the service, and applies the plan that it returns. Resolves when the containers that it has started run and,
 * if they are registered, get requests. After a kill, the same call finishes the work.
 */
export async function convergeService(
  service: ProjectService,
  input: ServiceInput,
  context: DeploymentContext,
): Promise<ServicePlan> {
  const imageFiles = context.imageFiles ?? new ImageFiles(context);
  const run: ServiceRun = { ...input, service, context: { ...context, imageFiles } };
  const state = await observeService(run);
  const [name] = state.containers.flatMap((container) => leaseNameOf(container) ?? []);
  if (name === undefined) return apply(run, state);
  if (state.outdated.length === 0 && state.marks.size === 0) {
    const { plan } = await decide(service, state, run);
    if (plan.action === 'none') return plan;
  }
  return withServiceLease(name, run.context, (leased) => applyUnderLease({ ...run, context: leased }, state));
}

async function applyUnderLease(run: ServiceRun, { containers }: ServiceState): Promise<ServicePlan> {
  const { context } = run;
  await removeAbandonedImageReaders(context.engine, containers);
  // The holder of the lease may have changed the containers.
  const applyCurrent = async (): Promise<ServicePlan> => apply(run, await observeService(run));
  const plan = await applyCurrent().catch((error: unknown) => {
    // The next plan finds the data, and so lets compose pass on the volume.
    if (hasReason(error, 'late-data')) return applyCurrent();
    throw error;
  });
  await removeStaleMarks(context);
  return plan;
}

async function apply(run: ServiceRun, state: ServiceState): Promise<ServicePlan> {
  const { service, context } = run;
  const { plan, method } = await decide(service, state, run);
  if (plan.action === 'none') return plan;
  const names = state.containers.flatMap((container) => listServices(container));
  if (names.length > 0) await releaseAbandonedDrains(names, context);
  if (method.kind === 'schedule') {
    await runSchedule(run, method.schedule);
    return plan;
  }
  await recreate(run, state, method);
  const containers = await listContainers(run);
  for (const container of containers) if (isBeingReplaced(state.marks, container.id)) await endDrain(run, container);
  await startAndWait(run);
  return plan;
}

async function runSchedule(run: ServiceRun, schedule: Schedule): Promise<void> {
  const { service, context } = run;
  const { discarded, restored, started, addedCount, surplus } = schedule;
  await removeContainers(discarded, context, service.stopHooks);
  for (const container of restored) await endDrain(run, container);
  if (started.length > 0) {
    await restoreNames(run, started);
    await writeFiles(run, await listContainers(run));
    await startAndWait(run);
  }
  await replaceReplicas(run, schedule);
  if (addedCount > 0) {
    await step(context, `create ${service.name}`, () => createUpTo(run, service.replicas));
    await writeFiles(run, await listContainers(run));
    await startAndWait(run);
  }
  if (surplus.length === 0) return;
  // The replicas that stay have to serve before the others go.
  const remaining = (await listContainers(run)).filter(({ id }) => surplus.every((other) => other.id !== id));
  await awaitAll(run, remaining);
  await removeContainers(surplus, context, service.stopHooks);
}

/** Stops the container first, because the engine may still be stopping it, and would ignore a start until then. */
async function endDrain({ context }: ServiceRun, container: ContainerDetails): Promise<void> {
  if (isUp(container)) await shutDownContainer(container, context);
  const undrain = await planUndrain(container.id, context);
  await undrain.apply();
}

async function startAndWait(run: ServiceRun): Promise<void> {
  const stopped = (await listContainers(run)).filter(({ state }) => state !== 'running');
  await step(run.context, `start ${run.service.name}`, async () => {
    await startAll(run);
    await awaitAll(run, stopped);
  });
}

async function awaitAll({ context }: ServiceRun, containers: readonly ContainerDetails[]): Promise<void> {
  await settleAll(containers.filter(isRegistered).map(({ id }) => awaitReturn(id, context)));
}
