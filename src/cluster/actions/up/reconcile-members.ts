/** Runs the stage of `up` for the current members. After a failure, it removes only what it created. */
import { nothingCreated, type DataWaits, type StartGate } from '../../apply/apply-context.js';
import { applyPlan } from '../../apply/apply.js';
import type { Outage, RollingSteps } from '../../apply/roll.js';
import { createRollingSteps } from '../../apply/rolling-steps.js';
import { createStartGate } from '../../apply/start-gate.js';
import { cleanUpAfterFailure, noQuorumForRecreationError } from '../../apply/up-failure.js';
import type { ActionContext } from '../../../action-context.js';
import { awaitReady, type AwaitResult } from '../../health/await-ready.js';
import type { Cluster } from '../../../servers/health/index.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { disputedSyncError } from '../../plan/dispute-guard.js';
import type { MembersStage } from '../../plan/stages.js';
import { suggestContinuation, type UpRequest } from '../../plan/up-request.js';
import { awaitMembers, describeCurrentCluster, requireReadyCluster } from './up-waits.js';
import { decideCleanUp } from '../../plan/clean-up.js';
import type { Round, UpRun } from './up-run.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { findPreviousValues } from '../../model/undo.js';
import { isStarting } from '../../health/liveness.js';

/** The state of one run of the stage. */
interface Reconciliation {
  readonly plan: MembersStage['plan'];
  readonly request: UpRequest;
  readonly observed: ObservedEnsemble;
  /** The results of the waits so far. */
  readonly checks: AwaitResult[];
  wasStartRefused: boolean;
}

/** Creates, starts and replaces members as planned, and waits until they are ready. */
export async function reconcileMembers(
  { plan, awaited, mayChangePorts }: MembersStage,
  { request, observed }: Round,
  upRun: UpRun,
  context: ActionContext,
): Promise<{ readonly cluster: Cluster; readonly outages: readonly Outage[] }> {
  const { engine, probe, observer, signal } = context;
  const { data } = upRun;
  const created = nothingCreated();
  const run: Reconciliation = { plan, request, observed, checks: [], wasStartRefused: false };
  const rollingSteps = createReplacementSteps(run, context);
  const startGate = createWatchedStartGate(run, context);
  const waits = createDataWaits(run, context);
  let isRecordSaved = plan.operations.every(({ kind }) => kind !== 'record-change');
  try {
    const onRecordSaved = (): void => {
      isRecordSaved = true;
      upRun.noteSavedSettings(plan);
    };
    const hooks = { waits, rollingSteps, startGate, onRecordSaved };
    await applyPlan({ engine, plan, observed, observer, signal, created, probe, ...hooks, ...(data && { data }) });
    const cluster = awaited
      ? await awaitReadyCluster(awaited, run, context)
      : await describeCurrentCluster(request.name, context);
    return { cluster, outages: rollingSteps.outages };
  } catch (error) {
    const checks = plan.isCreation || data ? [] : run.checks;
    const cleanUp = decideCleanUp({
      error,
      started: created.started,
      keepOnFailure: request.keepOnFailure,
      triesOtherPorts: mayChangePorts && upRun.canTryOtherPorts(error),
      changesUsers: request.users !== undefined && !plan.isCreation,
      wasStartRefused: run.wasStartRefused,
      checks: checks.map(({ readiness }) => readiness),
      isStillStarting: checks.at(-1)?.ensemble.members.some(isStarting),
    });
    const failedWait = run.checks.find(({ outcome }) => outcome !== 'ready');
    const failure = isRecordSaved ? rollingSteps.explainFailure(error, failedWait) : error;
    throw await cleanUpAfterFailure(failure, request, { engine, cleanUp, created, observed, plan });
  }
}

function createReplacementSteps({ plan, request, observed }: Reconciliation, context: ActionContext): RollingSteps {
  const { name, timeoutMs } = request;
  const order = plan.operations.flatMap((operation) => ('position' in operation ? [operation.member.id] : []));
  const continuation = (): Suggestion[] => [suggestContinuation(request)];
  const previous = observed.record && findPreviousValues(observed.record, plan.record);
  const needsConsent = plan.record.settings.size <= 2;
  return createRollingSteps(
    { name, timeoutMs, verb: 'replaced', order, continuation, previous, needsConsent, isForced: false },
    context,
  );
}

/** Creates the check that runs before each member starts, and notes whether it rejects. */
function createWatchedStartGate(run: Reconciliation, context: ActionContext): StartGate {
  const { plan, request, observed } = run;
  const startGate = createStartGate(observed, plan, request.timeoutMs, context);
  return (id) =>
    startGate(id).catch((error: unknown) => {
      if (!context.signal.aborted) run.wasStartRefused = true;
      throw error;
    });
}

function createDataWaits(run: Reconciliation, context: ActionContext): DataWaits {
  const { plan, request } = run;
  const { name } = request;
  return {
    async awaitMember(id) {
      const result = await awaitMembers(request, context, {
        only: [id],
        stepName: `wait until member ${id} is in sync`,
      });
      await requireReadyCluster(request, result, context.engine);
    },
    async awaitQuorum(ids) {
      const stepName = `wait until members ${ids.join(', ')} are in sync`;
      const result = await awaitMembers(request, context, { only: ids, stepName });
      run.checks.push(result);
      if (result.outcome === 'ready') return;
      const waiting = plan.members.map(({ id }) => id).filter((id) => !ids.includes(id));
      if (result.readiness.dispute) throw disputedSyncError(result.ensemble, waiting);
      throw noQuorumForRecreationError(name, ids, result);
    },
  };
}

async function awaitReadyCluster(
  only: readonly number[],
  run: Reconciliation,
  context: ActionContext,
): Promise<Cluster> {
  const { plan, request, observed } = run;
  const { engine, probe, signal } = context;
  // If nothing has changed, there is no progress to report, and the observed state is still current.
  const result =
    plan.operations.length === 0
      ? await awaitReady(engine, observed, { timeoutMs: request.timeoutMs, signal, probe, only, isUnchanged: true })
      : await awaitMembers(request, context, { only, stepName: 'wait until the ensemble is ready' });
  run.checks.push(result);
  return requireReadyCluster(request, result, engine);
}
