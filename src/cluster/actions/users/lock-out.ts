/**
 * Removes users while members are unavailable. A normal rolling restart would wait for these members forever. A
 * lock-out restarts the other members without them, which may interrupt the quorum.
 */
import { hasCode, messageOf, ZkdError } from '../../../errors.js';
import { executeChange } from '../../../runtime/change.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { applyPlan } from '../../apply/apply.js';
import { concurrentChangeError } from '../../apply/name-reservation.js';
import type { Outage } from '../../apply/roll.js';
import { createRollingSteps } from '../../apply/rolling-steps.js';
import type { EnsembleRecord } from '../../model/record.js';
import type { Security } from '../../model/security.js';
import { saveProgress, type ProgressCheck } from '../../health/checks/check-progress.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { findMembersWithOtherUsers, removedIds, unreachableMembers } from '../../observe/security/trust.js';
import { assertReachable } from '../../observe/addresses.js';
import { changedRecord } from '../../plan/change.js';
import { readClusterHealth } from '../../gather/cluster-health.js';
import type { UpContext } from '../../gather/up-context.js';
import { refuseDisputedSync, syncingMembers } from '../../plan/dispute-guard.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import { planLockOut, type LockOutPlan } from '../../plan/plan-lock-out.js';
import { withRemovals } from '../../plan/plan-users.js';
import { formatPlan } from '../../plan/plan.js';
import { buildMemberQuestions, changeOptionsOf, formatMeaning, warnInDryRun } from '../questions.js';
import { checkShutdown } from '../files/record-progress.js';
import { startMembers } from '../lifecycle/start.js';
import type { UpResult } from '../up/up.js';
import type { Consequence } from '../../model/consequence.js';
import type { ActionContext } from '../../../action-context.js';

export interface LockOutRequest {
  readonly timeoutMs: number;
  readonly dryRun: boolean;
  readonly yes: boolean;
  /** The command that continues the removal. */
  readonly continuation: Suggestion;
  /** Whether the command has already changed the ensemble. */
  readonly hasStarted?: boolean;
}

export interface PreparedLockOut {
  readonly observed: ObservedEnsemble;
  readonly plan: LockOutPlan;
}

/**
 * Plans the lock-out without changing anything. `security` is the recorded security state without the removed users.
 */
export async function prepareLockOut(
  observed: ObservedEnsemble,
  currentRecord: EnsembleRecord,
  security: Security,
  { timeoutMs }: LockOutRequest,
  { engine, probe, observer, signal }: ActionContext,
): Promise<PreparedLockOut> {
  refuseUnfinishedRestore(observed);
  assertReachable(engine, observed);
  const [outdatedTrust, { health, view }] = await Promise.all([
    findMembersWithOtherUsers(engine, observed, security),
    readClusterHealth(engine, observed, { timeoutMs, signal, probe, observer }),
  ]);
  const record = changedRecord(currentRecord, [], {
    ...currentRecord,
    explicitSettings: {},
    security: withRemovals(observed, security, outdatedTrust),
  });
  const trustingMembers = outdatedTrust.filter((trust) => removedIds(security, trust).length > 0).map(({ id }) => id);
  const plan = planLockOut(observed, record, trustingMembers, health);
  refuseDisputedSync(view, plan.operations);
  return { observed, plan };
}

type LockOutOutcome = Pick<UpResult, 'changed' | 'plan' | 'outages'>;

/** Asks the user to confirm an outage if there is one, and then applies the plan. */
export async function lockOut(
  { observed, plan }: PreparedLockOut,
  request: LockOutRequest,
  context: UpContext,
): Promise<LockOutOutcome> {
  const { engine, observer, signal } = context;
  const { name } = observed;
  const { timeoutMs, yes } = request;
  const order = syncingMembers(plan.operations);
  const progress = await checkRestarts(observed, order, context);
  const steps = formatPlan(plan);
  const questions = buildMemberQuestions(name, plan.questions, request.hasStarted ? [] : undefined);
  const outcome = (outages: readonly Outage[]): LockOutOutcome => ({ changed: steps.length > 0, plan: steps, outages });
  const warn = (consequence: Consequence): void => observer.warn(formatMeaning(name, [consequence.text]));
  const preview = (): LockOutOutcome => {
    plan.implied.forEach(warn);
    warnInDryRun({ name, yes }, plan.questions, observer);
    return outcome([]);
  };
  const apply = async (): Promise<LockOutOutcome> => {
    if (questions.length > 0 && !yes) await refuseChangedRecord(observed, context);
    plan.implied.forEach(warn);
    await saveProgress(engine, progress);
    const continuation = (): Suggestion[] => [request.continuation];
    const rollingSteps = createRollingSteps(
      { name, timeoutMs, verb: 'restarted', order, continuation, isForced: false, skipped: plan.unavailable },
      context,
    );
    await applyPlan({ engine, plan, observed, observer, signal, rollingSteps });
    await startStopped({ observed, plan }, timeoutMs, context);
    return outcome(rollingSteps.outages);
  };
  return executeChange({ steps, questions, preview, apply }, changeOptionsOf(request, context));
}

/** Rejects if a restart would lose data that is only in memory. Unlike `stop`, a removal has no flag to allow that. */
async function checkRestarts(
  observed: ObservedEnsemble,
  ids: readonly number[],
  context: ActionContext,
): Promise<ProgressCheck> {
  try {
    return await checkShutdown(observed, { ids, force: false }, context);
  } catch (error) {
    if (!(error instanceof ZkdError) || !hasCode(error, 'refused')) throw error;
    const { name } = observed;
    throw new ZkdError('refused', error.message, {
      suggestions: [
        advice`Save the data first: ${cmd`zkd cluster up ${name}`}`,
        advice`If the data does not matter, run this and then repeat the removal: ${cmd`zkd cluster stop ${name} --force`}`,
      ],
      details: { cluster: name },
    });
  }
}

/**
 * Tries to start the stopped members whose users were updated. A member may still be stopped because the normal rolling
 * restart failed before reaching it. An interrupted lock-out may also have stopped a member that the quorum needs.
 */
async function startStopped(
  { observed, plan }: PreparedLockOut,
  timeoutMs: number,
  context: ActionContext,
): Promise<void> {
  const lost = unreachableMembers(observed);
  const withdrawn = plan.operations.flatMap((operation) => (operation.kind === 'withdraw-users' ? operation.old : []));
  const members = withdrawn
    .filter(({ id, container }) => container.state === 'exited' && !lost.includes(id))
    .map(({ id }) => id);
  if (members.length === 0) return;
  try {
    await startMembers({ name: observed.name, members, wait: false, timeoutMs }, context);
  } catch (error) {
    if (context.signal.aborted) throw error;
    context.observer.warn(messageOf(error));
  }
}

/** Rejects if the record changed while the prompt was open. */
async function refuseChangedRecord(
  { name, record: before }: ObservedEnsemble,
  { engine }: ActionContext,
): Promise<void> {
  const { record } = await observe(engine, name);
  if (record?.ensemble !== before?.ensemble || record?.revision !== before?.revision) throw concurrentChangeError(name);
}
