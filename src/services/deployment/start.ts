/** `containers start`: starts the stopped containers of services, and waits until they get requests. */
import { isUp, type ContainerDetails } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import type { ChangePlan } from '../../runtime/change.js';
import { SERVICE_LABEL } from '../registry/index.js';
import type { SkippedReplica } from '../registry/replicas/index.js';
import { adviseOnBrokenBalancers, BEING_REPLACED } from '../serving/index.js';
import { actOnEach } from './act-on-each.js';
import type { DeploymentContext } from './context.js';
import { belongsToRollout, listLastingDrains, unfinishedRolloutError } from './restart-order.js';
import {
  containersOf,
  describeSkip,
  ignoreRunningRollout,
  selectAll,
  withLeases,
  type Selection,
} from './select-replicas.js';
import { awaitReplica, needsStart, startContainer } from './start-replica.js';
import { mustStayStopped, suggestStartByName, UNLABELLED } from './unlabelled.js';

interface StartedContainer {
  readonly name: string;
  /** A container that was paused or had lost its network counts as `started` too. */
  readonly action: 'started' | 'unchanged';
  /** Whether it stays out of service, because it was drained before. */
  readonly drained: boolean;
}

export interface StartResult {
  readonly changed: boolean;
  readonly containers: readonly StartedContainer[];
  readonly skipped: readonly SkippedReplica[];
}

/**
 * Plans to start all containers at once. Safe to repeat, and then waits for the running ones too. Rejects with
 * `not-found` if a name is unknown, with `refused` if only a rollout may start what is stopped of a name, and with
 * `conflict` if all containers of a service may be jobs.
 */
export async function planStart(
  names: readonly string[],
  context: DeploymentContext,
): Promise<ChangePlan<StartResult>> {
  const selections = await selectAll(names, context);
  const expected = await Promise.all(selections.map((selection) => ignoreRunningRollout(selection, context)));
  const planned = selectStartable(expected, context);
  const services = planned.map(({ service }) => service);
  for (const warning of await adviseOnBrokenBalancers(services, context)) context.observer.warn(warning);
  return {
    steps: containersOf(planned).flatMap((container) => (needsStart(container) ? `start ${container.name}` : [])),
    preview: () => toResult(planned),
    apply: () => withLeases(planned, context, (current, leased) => startAll(selectStartable(current, leased), leased)),
  };
}

async function startAll(selections: readonly Selection[], context: DeploymentContext): Promise<StartResult> {
  const containers = containersOf(selections);
  await actOnEach(containers.filter(needsStart), 'start', context, (container) => startContainer(container, context));
  await settleAll(containers.map((container) => awaitReplica(container, context)));
  return toResult(selections);
}

const selectStartable = (selections: readonly Selection[], context: DeploymentContext): Selection[] =>
  withoutRollouts(withoutUnlabelled(selections, context), context);

/** Skips the stopped containers that may be jobs, and warns about them. */
function withoutUnlabelled(selections: readonly Selection[], { observer }: DeploymentContext): Selection[] {
  const namedIds = selections.flatMap((selection) => selection.namedIds);
  return selections.map((selection) => {
    const left = selection.containers.filter((container) => mustStayStopped(container, namedIds));
    const containers = selection.containers.filter((container) => !left.includes(container));
    if (containers.length === 0) throw onlyUnlabelledError(selection.name, left);
    const skips = left.map((container) => ({ container: container.name, cause: UNLABELLED }));
    for (const skip of skips) observer.warn(describeSkip(skip));
    return { ...selection, containers, skipped: [...skips, ...selection.skipped] };
  });
}

function onlyUnlabelledError(service: string, containers: readonly ContainerDetails[]): ZkdError {
  const cause = `no container of "${service}" has the label ${SERVICE_LABEL.service}, so they may be jobs`;
  return new ZkdError('conflict', `Nothing was started, because ${cause}`, {
    details: { containers: containers.map(({ name }) => name) },
    suggestions: containers.map(suggestStartByName),
  });
}

/** Skips the containers of a killed rollout that are not running, and warns about them. */
function withoutRollouts(selections: readonly Selection[], { observer }: DeploymentContext): Selection[] {
  return selections.map((selection) => {
    const { name, service, containers, facts } = selection;
    const isHeld = (container: ContainerDetails): boolean => !isUp(container) && belongsToRollout(container, facts);
    const held = containers.filter(isHeld);
    const others = containers.filter((container) => !isHeld(container));
    if (held.length > 0 && !others.some(needsStart))
      throw unfinishedRolloutError(`"${name}" was not started`, service, held);
    const skips = held.map((container) => ({ container: container.name, cause: BEING_REPLACED }));
    for (const skip of skips) observer.warn(describeSkip(skip));
    return { ...selection, containers: others, skipped: [...skips, ...selection.skipped] };
  });
}

function toResult(selections: readonly Selection[]): StartResult {
  const containers = containersOf(selections);
  const drainedIds = selections.flatMap(({ facts }) => listLastingDrains(containers, facts.marks));
  return {
    changed: containers.some(needsStart),
    containers: containers.map((container) => ({
      name: container.name,
      action: needsStart(container) ? 'started' : 'unchanged',
      drained: drainedIds.includes(container.id),
    })),
    skipped: selections.flatMap(({ skipped }) => skipped),
  };
}
