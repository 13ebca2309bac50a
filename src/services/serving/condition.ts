/** Decides whether a replica works: by what the engine reports, and then by its marks, records and balancers. */
import { restartHistoryOf, type ContainerDetails } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { CRASH_LOOP_RULES, isInCrashLoop } from '../../runtime/crash-loop.js';
import { KILLED_EXIT_CODE, STOP_CODES } from '../../runtime/stop-codes.js';
import {
  classifyContainer,
  describeContainerState,
  describeLostNetwork,
  effectiveHealth,
  hasAnnouncedRestart,
  type Marks,
} from '../registry/index.js';
import { hasAgentFor } from './await-agent.js';
import { findBalancerFailures } from './balancer-guards.js';
import { findInstance, type ServingContext } from './instance.js';

/**
 * What the engine reports about a replica. A `crashing` one is restarted by its policy, and a `crashed` one stays down.
 * A `stopped` one has ended without an error, is paused, was never started, or is gone.
 */
export type ReplicaState =
  | { readonly kind: 'ready' | 'starting' }
  | { readonly kind: 'unhealthy' | 'crashing' | 'crashed' | 'stopped'; readonly cause: string };

interface StateOptions {
  /** An earlier inspection. Any exit since then counts, even if the container runs again. */
  readonly since?: Pick<ContainerDetails, 'restarts'>;
  /** Which recent crashes count against a running container. By default, none does. */
  readonly crashLoop?: 'distrust' | 'giveUp';
}

export function classifyReplica(container: ContainerDetails | undefined, options: StateOptions = {}): ReplicaState {
  const state = classifyContainer(container, options.since);
  const cause = describeContainerState(state);
  if (!container) return { kind: 'stopped', cause };
  if (state.kind === 'restarted' || container.state === 'restarting') return { kind: 'crashing', cause };
  if (state.kind === 'not-running') return { kind: hasCrashed(container) ? 'crashed' : 'stopped', cause };
  if (state.kind === 'unhealthy') return { kind: 'unhealthy', cause };
  const loss = describeLostNetwork(container);
  if (loss !== undefined) return { kind: 'unhealthy', cause: loss };
  if (hasCrashedRecently(container, options))
    return { kind: 'crashing', cause: describeContainerState({ kind: 'restarted', exitCode: null }) };
  return { kind: state.kind === 'starting' ? 'starting' : 'ready' };
}

function hasCrashed({ state, exitCode, outOfMemory }: ContainerDetails): boolean {
  if (state !== 'exited' || exitCode === null) return false;
  // `docker stop` kills a program that ignores its stop signal.
  return exitCode === KILLED_EXIT_CODE ? outOfMemory : !STOP_CODES.report.includes(exitCode);
}

function hasCrashedRecently(container: ContainerDetails, { crashLoop }: StateOptions): boolean {
  if (crashLoop === undefined) return false;
  // Before zkd gives up on a container, a health check that has passed outweighs its crashes.
  if (crashLoop === 'giveUp' && effectiveHealth(container) === 'healthy') return false;
  return isInCrashLoop(restartHistoryOf(container), CRASH_LOOP_RULES[crashLoop]);
}

/** Whether a replica is in service. A rollout protects those that are, and replaces the others. */
export type Condition =
  | { readonly kind: 'serving' | 'drained' }
  /** A `pending` container runs, and may still get into service. */
  | { readonly kind: 'failed' | 'pending'; readonly cause: string };

export const isOutOfOrder = (condition: Condition): condition is Extract<Condition, { cause: string }> =>
  'cause' in condition;

/** Returns the condition as far as the marks and the engine decide it, which needs no request. */
export function classifyCondition(
  container: ContainerDetails,
  marks: Marks,
  session: ServingContext['session'],
): Condition | undefined {
  const isReplaced = marks.has(`replaced-${container.id}`);
  if (marks.has(`drained-${container.id}`)) return { kind: 'drained' };
  if (hasAnnouncedRestart(marks, container.id, session) && !isReplaced)
    return { kind: 'pending', cause: 'another zkd command is restarting it' };
  const state = classifyReplica(container, { crashLoop: 'distrust' });
  if ('cause' in state) return { kind: 'failed', cause: state.cause };
  return isReplaced ? { kind: 'drained' } : undefined;
}

/** The drain of a killed restart or delivery does not count, because every command ends it first. */
export async function readCondition(
  container: ContainerDetails,
  marks: Marks,
  context: ServingContext,
): Promise<Condition> {
  const condition = classifyCondition(container, marks, context.session);
  if (condition) return condition;
  try {
    const cause = await findObstacle(container, context);
    return cause === undefined ? { kind: 'serving' } : { kind: 'pending', cause };
  } catch (error) {
    // Another rollout may be running, because a schedule is first built without the lease.
    if (hasCode(error, 'not-found')) return { kind: 'failed', cause: describeContainerState({ kind: 'removed' }) };
    throw error;
  }
}

/** Returns why a running container gets no requests. Without an agent, a missing record proves nothing. */
async function findObstacle(container: ContainerDetails, context: ServingContext): Promise<string | undefined> {
  const { registrations } = await findInstance(container.id, context);
  if (registrations.length === 0 && (await hasAgentFor(container, context))) return 'it is not registered';
  const failures = await findBalancerFailures([container], context);
  return failures.get(container.id);
}
