/** `containers rm`: stops and removes the containers of a service. */
import { isUp, shutDownContainer, type ContainerSummary } from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import type { Question } from '../../runtime/consent.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { step } from '../../runtime/step-observer.js';
import { formatCount } from '../../runtime/text/plural.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { findBalancers, selectFollowers } from '../balancer/index.js';
import { moveDeliveryRecords } from '../configuration/index.js';
import { findRegistryId, runUnderLease, type FailedContainer } from '../registry/index.js';
import type { DeploymentContext } from './instance.js';
import { leaseService } from './lease.js';
import { findRemovable, nothingToRemoveError } from './removal-scope.js';
import { checkVolumes, predictVolumes, type VolumeOutcome } from './removed-volumes.js';

interface ServiceRemovalRequest {
  readonly service: string;
  /** Whether to remove running containers without a prompt, including those that appear after the planning. */
  readonly force: boolean;
}

export interface ServiceRemovalContext extends Omit<DeploymentContext, 'session'> {
  /** Undefined if the ensemble no longer exists. */
  readonly session: ZooKeeperSession | undefined;
  /** Whether the anonymous volumes are removed with their containers. */
  readonly removesVolumes: boolean;
}

export interface ServiceRemoval extends VolumeOutcome {
  readonly service: string;
  readonly changed: boolean;
  /** The names of the containers that were removed, or would be in a dry run. */
  readonly containers: readonly string[];
  readonly keptBalancers: readonly string[];
}

const namesOf = (containers: readonly ContainerSummary[]): string[] => containers.map(({ name }) => name);

/** Plans the removal. Rejects with `not-found` if the service has no container for this ensemble and root. */
export async function planServiceRemoval(
  { service, force }: ServiceRemovalRequest,
  context: ServiceRemovalContext,
): Promise<ChangePlan<ServiceRemoval>> {
  const { engine, session, observer, removesVolumes } = context;
  const { own: planned, skipped } = await findRemovable(service, engine, context);
  for (const reason of skipped) observer.warn(`${reason}, so it is not removed`);
  if (planned.length === 0) throw await nothingToRemoveError(service, engine, context.root);
  const running = planned.filter(isUp);
  return {
    steps: planned.map((container) => describeStep(container, removesVolumes)),
    questions: running.length > 0 && !force ? [runningQuestion(service, namesOf(running), removesVolumes)] : [],
    preview: () => describeServiceRemoval(service, planned, context),
    async apply() {
      const clients = session && (await leaseService(service, 'removal', { ...context, session }));
      const leased = { ...context, ...clients };
      // The rollout that held the lease may have replaced the containers.
      const { own: current } = await findRemovable(service, engine, context);
      if (!force) rejectUnplanned(service, planned, current);
      const result = await describeServiceRemoval(service, current, leased);
      await runUnderLease(leased.engine, () => removeAll(service, current, leased));
      return { ...result, ...(await checkVolumes(current, context)) };
    },
  };
}

/** Returns the result of removing these containers, with what remains of the service. */
export async function describeServiceRemoval(
  service: string,
  containers: readonly ContainerSummary[],
  context: ServiceRemovalContext,
): Promise<ServiceRemoval> {
  const { engine, session, root } = context;
  const [balancers, registryId] = await Promise.all([findBalancers(engine), session && findRegistryId(session)]);
  const followers = await selectFollowers(engine, balancers, { ...context, registryId });
  const keptBalancers = followers
    .filter(({ creation }) => creation.service === service && creation.registry.root === root)
    .map(({ name }) => name);
  return {
    service,
    changed: containers.length > 0,
    containers: namesOf(containers),
    ...(await predictVolumes(containers, context)),
    keptBalancers,
  };
}

function describeStep(container: ContainerSummary, removesVolumes: boolean): string {
  const removal = `${isUp(container) ? 'stop and remove' : 'remove'} container ${container.name}`;
  return removesVolumes ? `${removal}, with its anonymous volumes` : removal;
}

function runningQuestion(service: string, names: readonly string[], removesVolumes: boolean): Question {
  const volumes = removesVolumes ? ", and the service's anonymous volumes" : '';
  return {
    text: `Stop and remove ${formatCount(names.length, 'running container')} of service "${service}"${volumes}?`,
    noTerminalError: new ZkdError('refused', `Service "${service}" is still running in ${names.join(', ')}`, {
      suggestions: ['Run the same command with --force'],
      details: { service, containers: names, override: '--force' },
    }),
  };
}

/** Throws `conflict` if a container was created or started after the planning, because no answer covers it. */
function rejectUnplanned(
  service: string,
  planned: readonly ContainerSummary[],
  current: readonly ContainerSummary[],
): void {
  const isPlanned = (container: ContainerSummary): boolean =>
    planned.some((before) => before.id === container.id && (isUp(before) || !isUp(container)));
  const names = namesOf(current.filter((container) => !isPlanned(container)));
  if (names.length === 0) return;
  const message = `Nothing was removed, because these containers were just created or started: ${names.join(', ')}`;
  throw new ZkdError('conflict', message, {
    suggestions: ['Run the same command again'],
    details: { service, containers: names },
  });
}

/** Removes the containers concurrently. Rejects with the cause if all fail, and with `partial` if only some do. */
async function removeAll(
  service: string,
  containers: readonly ContainerSummary[],
  context: ServiceRemovalContext,
): Promise<void> {
  const errors = new Map<ContainerSummary, unknown>();
  context.signal.throwIfAborted();
  const removals = containers.map((container) =>
    step(context, `remove container ${container.name}`, () => removeOne(container, context)).catch((error: unknown) => {
      errors.set(container, error);
    }),
  );
  await Promise.all(removals);
  if (errors.size === 0) return;
  context.signal.throwIfAborted();
  const [cause] = errors.values();
  const removed = containers.filter((container) => !errors.has(container));
  if (removed.length === 0) throw cause;
  const failed = Array.from(errors, ([{ name }, error]): FailedContainer => ({ name, error: messageOf(error) }));
  const volumes = await checkVolumes(removed, context).catch(
    ignoreError('The failed removals matter more than the list of volumes', { fallback: { keptVolumes: [] } }),
  );
  const lines = [
    `Only some containers of service "${service}" were removed: ${namesOf(removed).join(', ')}`,
    ...failed.map(({ name, error }) => `  ${name}: ${error}`),
    ...volumes.keptVolumes.map((volume) => `Volume ${volume} is kept`),
  ];
  throw new ZkdError('partial', lines.join('\n'), {
    cause,
    suggestions: ['Run the same command again'],
    details: { service, removedContainers: namesOf(removed), ...volumes, failed },
  });
}

async function removeOne(
  container: ContainerSummary,
  { engine, session, signal, removesVolumes }: ServiceRemovalContext,
): Promise<void> {
  const ignoreMissing = ignoreError('The container is gone', {
    only: (error) => hasReason(error, 'no-such-container'),
  });
  if (isUp(container)) await unlessAborted(shutDownContainer(engine, container), signal).catch(ignoreMissing);
  // The records go first, because a repeated command finds them only through the container.
  if (session) await moveDeliveryRecords(session, await engine.identify(), container.name, null);
  await engine.removeContainer(container.id, { anonymousVolumes: removesVolumes }).catch(ignoreMissing);
}
