/** `containers restart`: restarts the containers of a service, one at a time. */
import type { ContainerDetails } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import type { ChangePlan } from '../../runtime/change.js';
import { formatList } from '../../runtime/text/plural.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { SkippedReplica } from '../registry/replicas/index.js';
import { isAgentRunning, UpdatedReplicas } from '../serving/index.js';
import type { DeploymentContext } from './context.js';
import {
  belongsToRollout,
  findSkipCause,
  orderRestarts,
  unfinishedRolloutError,
  verbOf,
  type RestartFacts,
  type RestartOrder,
} from './restart-order.js';
import { restartReplica, type RestartContext, type RestartedContainer } from './restart-replica.js';
import { describeSkip, ignoreRunningRollout, requireReplicas, withLeases, type Selection } from './select-replicas.js';
import { setbackError } from './setback-error.js';
import { mustStayStopped, suggestStartByName } from './unlabelled.js';

export interface RestartResult {
  readonly service: string;
  /** The containers in the order in which they were restarted, or would be in a dry run. */
  readonly containers: readonly RestartedContainer[];
  readonly skipped: readonly SkippedReplica[];
}

interface RestartSchedule extends RestartOrder {
  readonly service: string;
  readonly facts: RestartFacts;
  readonly namedIds: readonly string[];
}

/**
 * Plans the restart of a service or of one container. Rejects if there is nothing that zkd would restart. It calls
 * `ensureAgent` as late as it can, so that a rejected restart leaves no agent behind.
 */
export async function planRestart(
  name: string,
  context: RestartContext,
  ensureAgent: () => Promise<unknown>,
): Promise<ChangePlan<RestartResult>> {
  const agent = new Lazy<unknown>();
  const selection = await requireReplicas(name, context, () => agent.get(ensureAgent));
  const planned = buildSchedule(await ignoreRunningRollout(selection, context), context);
  await agent.get(ensureAgent);
  const needsAgent = await isAgentRunning(context);
  const { service, containers, skipped, drainedIds } = planned;
  const toPreview = (container: ContainerDetails): RestartedContainer => ({
    name: container.name,
    action: `${verbOf(container)}ed`,
    drained: drainedIds.has(container.id),
  });
  return {
    steps: containers.map((container) => `${verbOf(container)} ${container.name}`),
    preview: () => ({ service, containers: containers.map(toPreview), skipped }),
    // Plan again, because the previous holder of the lease may have replaced the containers.
    apply: () =>
      withLeases([selection], context, ([current = selection], leased) =>
        runSchedule(buildSchedule(current, leased), needsAgent, { ...context, ...leased }),
      ),
  };
}

function buildSchedule(selection: Selection, { observer }: DeploymentContext): RestartSchedule {
  const { name, service, containers, facts, namedIds } = selection;
  const order = orderRestarts(containers, facts, namedIds);
  for (const skip of order.skipped) observer.warn(describeSkip(skip));
  if (order.containers.length > 0)
    return { ...order, service, skipped: [...order.skipped, ...selection.skipped], facts, namedIds };
  const isInRollout = containers.some((container) => belongsToRollout(container, facts));
  throw isInRollout
    ? unfinishedRolloutError(`"${name}" was not restarted`, service, containers)
    : nothingRunsError(selection);
}

function nothingRunsError({ name, containers, namedIds }: Selection): ZkdError {
  const unlabelled = containers.filter((container) => mustStayStopped(container, namedIds));
  const startAll = unlabelled.length < containers.length ? [cmd`zkd containers start ${name}`] : [];
  const finding = unlabelled.length > 0 ? 'is running' : 'is running or has crashed';
  return new ZkdError('conflict', `Nothing was restarted, because no container of "${name}" ${finding}`, {
    details: { containers: containers.map((container) => container.name) },
    suggestions: [...startAll, ...unlabelled.map(suggestStartByName)],
  });
}

async function runSchedule(
  schedule: RestartSchedule,
  needsAgent: boolean,
  context: RestartContext,
): Promise<RestartResult> {
  const { engine, observer, signal } = context;
  const skipped = [...schedule.skipped];
  const done: RestartedContainer[] = [];
  const updated = new UpdatedReplicas(context);
  const pending = [...schedule.containers];
  try {
    for (let next = pending.shift(); next; next = pending.shift()) {
      signal.throwIfAborted();
      // Somebody may have stopped the container since the plan, and a restart would start it again.
      const current = await engine.findContainer(next.id);
      const cause = current ? findSkipCause(current, schedule.facts, schedule.namedIds) : 'it has been removed';
      if (current && cause === undefined) {
        done.push(await restartReplica(current, { updated, needsAgent }, context));
      } else {
        const skip = { container: next.name, cause: cause as string };
        observer.warn(describeSkip(skip));
        skipped.push(skip);
      }
      await rejectSetbacks(updated, context);
    }
  } catch (error) {
    throw error instanceof ZkdError ? withProgress(error, done, pending) : error;
  }
  return { service: schedule.service, containers: done, skipped };
}

/** Rejects if a container has failed since its restart, because the next ones may fail in the same way. */
async function rejectSetbacks(updated: UpdatedReplicas, { engine }: DeploymentContext): Promise<void> {
  const setbacks = await updated.findSetbacks();
  if (setbacks.length === 0) return;
  const suggestions = setbacks.map(
    ({ container }) => advice`To see more of its log: ${cmd`zkd containers logs ${container} --tail 50`}`,
  );
  const error = await setbackError(engine, setbacks, { event: 'its restart', suggestions });
  throw error.with({ details: { container: setbacks[0]?.container } });
}

function withProgress(
  error: ZkdError,
  done: readonly RestartedContainer[],
  pending: readonly ContainerDetails[],
): ZkdError {
  const restarted = done.map(({ name }) => name);
  const remaining = pending.map(({ name }) => name);
  const lines = [
    error.message,
    ...(restarted.length > 0 ? [`Already restarted: ${formatList(restarted)}`] : []),
    ...(remaining.length > 0 ? [`Not restarted: ${formatList(remaining)}`] : []),
  ];
  return error.with({ message: lines.join('\n'), details: { restarted, remaining } });
}
