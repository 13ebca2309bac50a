/**
 * `restart`: stops and starts existing members one at a time, the leader last, so that the quorum is never lost. Uses
 * the same mechanism as `up`.
 */
import { hasCode, messageOf } from '../../../errors.js';
import { isUp } from '../../../engine/index.js';
import { applyPlan } from '../../apply/apply.js';
import { waitUntilIdle } from '../wait-until-idle.js';
import { chooseMembers } from '../../observe/choose-members.js';
import type { ActionResult } from '../member-actions.js';
import { networkName } from '../../model/names.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../../observe/observe.js';
import { refuseDisputedSync } from '../../plan/dispute-guard.js';
import type { Operation, OperationPlan } from '../../plan/operations.js';
import { restartOperations, type ClusterHealth } from '../../plan/plan-roll.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import { findQuorumLoss } from '../../plan/quorum-guard.js';
import type { EnsembleRecord } from '../../model/record.js';
import type { Outage } from '../../apply/roll.js';
import { neverStartedError, missingContainersError } from '../../plan/start-plan.js';
import { createRollingSteps } from '../../apply/rolling-steps.js';
import { createStartGate } from '../../apply/start-gate.js';
import { saveProgress } from '../../health/checks/check-progress.js';
import { checkShutdown } from '../files/record-progress.js';
import { awaitStarted } from './start.js';
import { membersOf, recordInUse, assertReachable } from '../../observe/addresses.js';
import { readClusterHealth } from '../../gather/cluster-health.js';
import { refuseLossyStart } from '../../gather/start-loss.js';
import { refuseEmptiedMembers } from '../../apply/unusable-data.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { ActionContext } from '../../../action-context.js';

export interface RestartRequest {
  readonly name: string;
  /** The members to restart. An empty list selects all members. */
  readonly members: readonly number[];
  /** Whether to restart members without waiting for the others, even if the quorum or writes are lost. */
  readonly force: boolean;
  readonly timeoutMs: number;
}

export interface RestartResult extends ActionResult {
  /** How long each previously healthy member was unavailable. */
  readonly outages: readonly Outage[];
}

/**
 * Restarts the ensemble or some of its members, and starts those that are stopped. A healthy member is restarted only
 * while all others are in sync. The command exits with code 7 if a member does not get back in sync. Rejects with
 * `refused` if restarting selected members would break a healthy quorum; the same holds for members that may only
 * be slow in a restart of the whole ensemble, and for a running member whose files are incomplete.
 */
export async function restartMembers(request: RestartRequest, context: ActionContext): Promise<RestartResult> {
  const startedAt = performance.now();
  const { engine, observer, signal } = context;
  const { name, members, force, timeoutMs } = request;
  const observeEnsemble = (): Promise<ObservedEnsemble> => observe(engine, name, { details: true, readsVolumes: true });
  const observed = await waitUntilIdle(observeEnsemble, { name, timeoutMs, observer, signal });
  const { plan, chosen } = await checkRestart(request, observed, context);
  await refuseLossyStart(observed, plan.operations, context).catch((error: unknown) => {
    if (!force || !hasCode(error, 'refused')) throw error;
    observer.warn(messageOf(error), 'urgent');
  });
  const progress = await checkShutdown(observed, { ids: chosen, force, verifiesAll: true, isRestart: true }, context);
  await saveProgress(engine, progress);
  const order = plan.operations.flatMap((operation) =>
    operation.kind === 'restart-member' ? [operation.member.id] : [],
  );
  // With one or two voters, the restart of a single member has to be forced.
  const consent = force || plan.record.settings.size <= 2 ? ['--force'] : [];
  const continuation = (remaining: readonly number[]): Suggestion[] => {
    const flags = remaining.flatMap((id) => ['--member', id]);
    return remaining.length > 0 ? [cmd`zkd cluster restart ${name} ${flags} ${consent}`] : [];
  };
  const rollingSteps = createRollingSteps(
    { name, timeoutMs, verb: 'restarted', order, continuation, isForced: force },
    context,
  );
  const startGate = createStartGate(observed, plan, timeoutMs, context);
  await applyPlan({ engine, plan, observed, observer, signal, rollingSteps, startGate });
  await awaitStarted({ name, members, timeoutMs }, observed, context);
  return {
    cluster: name,
    changed: order.length > 0,
    members: chosen.map((id) => ({
      id,
      container: observed.members.get(id)?.container.name ?? '',
      action: 'restarted',
      error: null,
    })),
    volumes: [],
    outages: rollingSteps.outages,
    tookMs: Math.round(performance.now() - startedAt),
  };
}

/** Plans the restart without changing anything. Rejects if the members cannot be restarted safely. */
async function checkRestart(
  { name, members, force, timeoutMs }: RestartRequest,
  observed: ObservedEnsemble,
  context: ActionContext,
): Promise<{ readonly plan: OperationPlan; readonly chosen: readonly number[] }> {
  const { engine, probe, observer, signal } = context;
  if (!observed.record) throw noSuchEnsemble(name);
  refuseUnfinishedRestore(observed);
  const existing = chooseMembers(observed, members);
  const unstarted = existing.filter(({ container }) => container.state === 'created');
  if (unstarted.length > 0) throw neverStartedError(name, unstarted);
  const missing = members.length > 0 ? [] : membersOf(observed).filter(({ id }) => !observed.members.has(id));
  if (missing.length > 0) throw missingContainersError(name, missing, 'conflict');
  const chosen = existing.map(({ id }) => id);
  if (!force && existing.some(({ container }) => isUp(container))) assertReachable(engine, observed);
  await refuseEmptiedMembers(observed, context);
  const givenUp = force ? [...observed.members.keys()] : members;
  const { health, view } = await readClusterHealth(engine, observed, { timeoutMs, signal, probe, observer, givenUp });
  // Members are restarted one at a time, so each is checked separately.
  const endangered = observed.record.settings.size > 2 ? health.unknown : [];
  const guarded = members.length > 0 ? chosen : endangered;
  for (const id of force ? [] : guarded) {
    const loss = findQuorumLoss({ name, members: view.members, affected: [id], command: 'restart' });
    if (loss) throw loss;
  }
  const plan = planRestart(observed, observed.record, chosen, health, force);
  refuseDisputedSync(view, plan.operations);
  return { plan, chosen };
}

/** Plans to remove the leftovers of a killed rolling restart, and then to restart one member at a time. Pure. */
function planRestart(
  observed: ObservedEnsemble,
  record: EnsembleRecord,
  chosen: readonly number[],
  health: ClusterHealth,
  isForced: boolean,
): OperationPlan {
  // A change of ports is left to `up`, which replaces the containers.
  const members = membersOf({ ...observed, record: recordInUse(observed) });
  const operations = restartOperations(
    members.filter(({ id }) => chosen.includes(id)),
    observed,
    health,
  );
  return {
    record,
    members,
    network: record.settings.network ?? networkName(record.cluster),
    operations: isForced ? operations.map(withoutWaiting) : operations,
  };
}

/** Lets a restart start without waiting for the other members, by treating the member as unhealthy. */
function withoutWaiting(operation: Operation): Operation {
  return operation.kind === 'restart-member' ? { ...operation, isHealthy: false, quorum: undefined } : operation;
}
