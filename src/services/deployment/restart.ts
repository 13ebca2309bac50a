/** `containers restart`: restarts the containers of a service, one at a time. */
import type { ContainerDetails } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import { formatList } from '../../runtime/text/plural.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { inspectAll } from '../../servers/access/index.js';
import { labelledService, OWNER_LABEL, readMarks, runUnderLease, viewEngine } from '../registry/index.js';
import { findReplicas, noReplicasError, type SkippedReplica } from '../registry/replicas/index.js';
import {
  adviseOnRollout,
  findInstance,
  isAgentRunning,
  releaseAbandonedDrains,
  UpdatedReplicas,
} from '../serving/index.js';
import type { DeploymentContext } from './context.js';
import { leaseService } from './lease.js';
import {
  belongsToRollout,
  findSkipCause,
  orderRestarts,
  verbOf,
  type RestartFacts,
  type RestartOrder,
} from './restart-order.js';
import { restartReplica, type RestartContext, type RestartedContainer } from './restart-replica.js';
import { setbackError } from './setback-error.js';

export interface RestartResult {
  readonly service: string;
  /** The containers in the order in which they were restarted, or would be in a dry run. */
  readonly containers: readonly RestartedContainer[];
  readonly skipped: readonly SkippedReplica[];
}

interface RestartSchedule extends RestartOrder {
  readonly service: string;
  readonly facts: RestartFacts;
}

/** Plans the restart of a service or of one container. Rejects if there is nothing that zkd would restart. */
export async function planRestart(name: string, context: RestartContext): Promise<ChangePlan<RestartResult>> {
  const planned = await buildSchedule(name, context);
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
    async apply() {
      // A restart excludes deliveries too, because they may take another replica out of service.
      const leased = { ...context, ...(await leaseService(service, 'rollout', context)) };
      return runUnderLease(leased.engine, async () => {
        await releaseAbandonedDrains([service], leased);
        // Plan again, because the previous holder of the lease may have replaced the containers.
        return runSchedule(await buildSchedule(name, leased), needsAgent, leased);
      });
    },
  };
}

async function buildSchedule(name: string, context: DeploymentContext): Promise<RestartSchedule> {
  const { engine, session, root, observer } = context;
  const [view] = await Promise.all([viewEngine(engine), session.sync('/')]);
  const replicas = await findReplicas(session, { root, name }, { engine, view, identity: context });
  const [inspected, marks] = await Promise.all([
    inspectAll(engine, replicas.containers),
    readMarks(session, view.engine.id),
  ]);
  const facts = { containers: view.containers, marks };
  const order = orderRestarts(inspected, facts);
  const skipped = [...order.skipped, ...replicas.skipped];
  for (const skip of skipped) observer.warn(describeSkip(skip));
  const [first] = inspected;
  if (!first) throw noReplicasError(replicas, view);
  const service = replicas.service ?? (await findServiceOf(first, context));
  if (order.containers.length > 0) return { ...order, service, skipped, facts };
  const isInRollout = inspected.some((container) => belongsToRollout(container, facts));
  throw isInRollout ? unfinishedRolloutError(name, service) : nothingRunsError(name, inspected);
}

const describeSkip = ({ container, cause }: SkippedReplica): string => `Skipped ${container}: ${cause}`;

/** Rejects for a container that is no instance of this registry, such as a member of the ensemble. */
async function findServiceOf({ id, name, labels }: ContainerDetails, context: DeploymentContext): Promise<string> {
  const { services, registrations } = await findInstance(id, context);
  const root = labels[OWNER_LABEL.root] ?? context.root;
  if (root !== context.root && registrations.length === 0) {
    throw new ZkdError('not-found', `Container "${name}" belongs to the registry in ${root}`, {
      details: { container: name },
      suggestions: [advice`Run the same command with ${cmd`--root ${root}`}`],
    });
  }
  return labelledService(labels) ?? (services.toSorted()[0] as string);
}

const unfinishedRolloutError = (name: string, service: string): ZkdError =>
  new ZkdError('refused', `"${name}" was not restarted, because a rollout of "${service}" has not finished`, {
    suggestions: [adviseOnRollout(service)],
    details: { reason: 'unfinished-rollout', service },
  });

function nothingRunsError(name: string, containers: readonly ContainerDetails[]): ZkdError {
  const namesIn = (...states: string[]): string[] =>
    containers.filter(({ state }) => states.includes(state)).map((container) => container.name);
  const stopped = namesIn('exited', 'created');
  const paused = namesIn('paused');
  return new ZkdError(
    'conflict',
    `Nothing was restarted, because no container of "${name}" is running or has crashed`,
    {
      details: { containers: containers.map((container) => container.name) },
      suggestions: [
        ...(stopped.length > 0 ? [cmd`docker start ${stopped}`] : []),
        ...(paused.length > 0 ? [cmd`docker unpause ${paused}`] : []),
      ],
    },
  );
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
      const cause = current ? findSkipCause(current, schedule.facts) : 'it has been removed';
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
