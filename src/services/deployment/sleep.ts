/** Puts the services of an ensemble to sleep and wakes them, for `--services` of `cluster stop` and `cluster start`. */
import type { ActionContext } from '../../action-context.js';
import { isUp, shutDownContainer, type ContainerDetails, type ContainerSummary } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { advice } from '../../runtime/text/suggestion.js';
import { inspectAll } from '../../servers/access/index.js';
import { DEFAULT_ROOT, readOwner, SERVICE_LABEL } from '../registry/index.js';
import { adviseOnRollout, BEING_REPLACED } from '../serving/index.js';
import { ContainerActions } from './act-on-each.js';
import type { DeploymentContext } from './context.js';
import { findEnsembleServices } from './ensemble-services.js';
import { namesOf } from './remove.js';
import { finalName } from './next-container.js';
import { orderServices } from './service-order.js';
import { isAsleep, markAsleep } from './sleep-mark.js';
import { startInOrder, type OrderedStart } from './start-in-order.js';
import { awaitReplica, needsStart } from './start-replica.js';

export interface WokenServices {
  /** The names of the containers that were started. */
  readonly started: readonly string[];
  /** The names of the containers that stay stopped, because `cluster stop --services` has not stopped them. */
  readonly leftStopped: readonly string[];
}

export interface WakeRequest extends OrderedStart {
  readonly cluster: string;
}

const ignoreMissing = ignoreError('The container is gone', { only: (error) => hasReason(error, 'no-such-container') });

/**
 * Stops the jobs, and then one service after the other, the latest first. Returns the names of the stopped containers.
 * It needs no ZooKeeper, and is safe to repeat.
 */
export async function putServicesToSleep(cluster: string, context: ActionContext): Promise<string[]> {
  const { engine } = context;
  const found = await findEnsembleServices(cluster, engine);
  const services = orderServices(found).toReversed();
  // HAProxy finishes its open requests before it exits, which drains the replicas.
  const groups = [found.jobs, ...services.flatMap(({ balancers, replicas }) => [balancers, replicas])];
  const running = groups.map((group) => group.filter(isUp));
  const stops = new ContainerActions('stop', context);
  for (const group of running)
    await stops.run(group, (container) => putToSleep(container, context).catch(ignoreMissing));
  stops.throwIfFailed();
  return namesOf(running.flat());
}

async function putToSleep({ id }: ContainerSummary, context: ActionContext): Promise<void> {
  const { engine, signal } = context;
  const container = await engine.findContainer(id);
  if (!container || !isUp(container)) return;
  // A job is removed when it stops, and somebody has taken a paused container out of service deliberately.
  const shouldWake = !container.autoRemove && container.state !== 'paused';
  // The mark comes first, so that no container is forgotten if zkd is killed.
  if (shouldWake) await markAsleep(engine, container);
  await unlessAborted(shutDownContainer(container, context), signal);
  const stopped = await engine.findContainer(id);
  // A restart policy may have begun another run in between.
  if (shouldWake && stopped && stopped.startedAt !== container.startedAt) await markAsleep(engine, stopped);
}

/**
 * Starts the containers that {@link putServicesToSleep} has stopped, each service once the earlier ones are ready.
 * After a failure, it starts the remaining services, and then rejects. Safe to repeat.
 */
export async function wakeServices(request: WakeRequest, context: ActionContext): Promise<WokenServices> {
  const { engine } = context;
  const found = await findEnsembleServices(request.cluster, engine);
  const balancers = await inspectAll(engine, found.balancers);
  const all = [...found.replicas, ...balancers];
  const selected = await selectAwake(all, context);
  const isSelected = (container: ContainerDetails): boolean => selected.includes(container);
  const services = orderServices({ replicas: found.replicas, balancers }).map((service) => ({
    replicas: service.replicas.filter(isSelected),
    balancers: service.balancers.filter(isSelected),
  }));
  await startInOrder(services, request, context);
  return {
    started: namesOf(selected.filter(needsStart)),
    leftStopped: namesOf(all.filter((container) => !isUp(container) && !selected.includes(container))),
  };
}

/** Selects the containers that are running or asleep. One that is paused stays so, because no stop has paused it. */
async function selectAwake(all: readonly ContainerDetails[], context: ActionContext): Promise<ContainerDetails[]> {
  const { engine, observer } = context;
  const marks = await Promise.all(all.map((container) => isAsleep(engine, container)));
  const marked = all.filter((_, index) => marks[index]);
  return all.filter((container) => {
    if (isUp(container)) return container.state !== 'paused';
    if (!marked.includes(container)) return false;
    // Two containers of a killed rollout are woken together only if they have been running together.
    const isNewCounterpart = (other: ContainerDetails): boolean =>
      finalName(other) === finalName(container) && isUp(other) && !marked.includes(other);
    if (!all.some(isNewCounterpart)) return true;
    const remedy = adviseOnRollout(container.labels[SERVICE_LABEL.service] ?? '', container.labels);
    observer.warn(advice`Skipped ${container.name}: ${BEING_REPLACED}. ${remedy}`);
    return false;
  });
}

/** Groups replicas by the chroot of their connection string, because each chroot needs its own session. */
export function groupByChroot(replicas: readonly ContainerDetails[]): Map<string | null, ContainerDetails[]> {
  return Map.groupBy(replicas, (replica) => readOwner(replica).servers.connect?.chroot ?? null);
}

/** Waits until the replicas of one chroot get requests, each below its own root. Rejects like {@link awaitReplica}. */
export async function awaitReplicas(
  replicas: readonly ContainerDetails[],
  base: Omit<DeploymentContext, 'root'>,
): Promise<void> {
  const awaitOne = (container: ContainerDetails): Promise<void> =>
    awaitReplica(container, { ...base, root: readOwner(container).root ?? DEFAULT_ROOT });
  await settleAll(replicas.map(awaitOne));
}
