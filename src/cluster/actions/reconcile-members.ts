/** The first stage of `up`. After a failure, only what this run created is removed; no other change is undone. */
import type { CreatedResources } from '../apply/apply-context.js';
import { applyPlan } from '../apply/apply.js';
import type { Outage } from '../apply/roll.js';
import { createRollingSteps } from '../apply/rolling-steps.js';
import { createStartGate } from '../apply/start-gate.js';
import { cleanUpAfterFailure, noQuorumForRecreationError } from '../apply/up-failure.js';
import { contextForPortRetry, type UpContext } from '../gather/up-context.js';
import { awaitReady, type AwaitResult } from '../health/await-ready.js';
import type { Cluster } from '../health/status/describe.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { suggestUndo } from '../plan/change.js';
import { disputedSyncError } from '../plan/dispute-guard.js';
import type { MembersStage } from '../plan/stages.js';
import { suggestContinuation, type UpRequest } from '../plan/up-request.js';
import { awaitResponse, awaitMembers, describeCurrentCluster, requireReadyCluster } from './up-waits.js';

export async function reconcileMembers(
  { plan, awaited: only, mayChangePorts }: MembersStage,
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<{ readonly cluster: Cluster; readonly outages: readonly Outage[] }> {
  const { engine, observer, signal } = context;
  const { name, timeoutMs } = request;
  const order = plan.operations.flatMap((operation) => ('position' in operation ? [operation.member.id] : []));
  const recoveryCommands = [
    suggestContinuation(request),
    ...suggestUndo(name, plan.differences, observed.record?.settings),
  ];
  const rollingSteps = createRollingSteps(
    { name, timeoutMs, verb: 'replaced', order, recoveryCommands, isForced: false },
    context,
  );
  // A member that does not start keeps its container, through which a lock-out reaches its users.
  const created: CreatedResources = {
    containers: [],
    networks: [],
    isKept: request.users !== undefined && !plan.isCreation,
  };
  // Without the containers nothing would show a fault in the data, and it could not be cured.
  const keepIfDataIsFaulty = ({ readiness: { dispute, evaluations } }: AwaitResult): void => {
    const hasDataProblem =
      dispute !== undefined || evaluations.some(({ problem }) => problem?.remedy.action === 'rebuild');
    if (hasDataProblem && !plan.isCreation && !context.data) created.isKept = true;
  };
  const startGate = createStartGate(observed, plan, timeoutMs, context);
  try {
    await applyPlan({
      engine,
      plan,
      observed,
      observer,
      signal,
      created,
      probe: context.probe,
      waits: {
        awaitResponse: (members) => awaitResponse(members, { ...observed, record: plan.record }, timeoutMs, context),
        async awaitQuorum(ids) {
          const result = await awaitMembers(request, context, {
            only: ids,
            step: `wait until members ${ids.join(', ')} are in sync`,
          });
          keepIfDataIsFaulty(result);
          const waiting = plan.members.map(({ id }) => id).filter((id) => !ids.includes(id));
          if (result.outcome !== 'ready' && result.readiness.dispute) throw disputedSyncError(result.ensemble, waiting);
          if (result.outcome !== 'ready') throw noQuorumForRecreationError(name, ids, result);
        },
      },
      rollingSteps,
      // Without the containers, the difference that has stopped a member could not be examined.
      startGate: (id) =>
        startGate(id).catch((error: unknown) => {
          if (!signal.aborted) created.isKept = true;
          throw error;
        }),
      ...(context.data && { data: context.data }),
    });
    const { outages } = rollingSteps;
    if (!only) return { cluster: await describeCurrentCluster(name, context), outages };
    // Without a change there is nothing to tell, and the engine's answer is still good.
    const result =
      plan.operations.length === 0
        ? await awaitReady(engine, observed, { timeoutMs, signal, probe: context.probe, only })
        : await awaitMembers(request, context, { only, step: 'wait until the ensemble is ready' });
    keepIfDataIsFaulty(result);
    return { cluster: await requireReadyCluster(request, result, engine), outages };
  } catch (error) {
    // What is created again with other ports is removed in any case.
    const willRetry = mayChangePorts && contextForPortRetry(error, context) !== undefined;
    const keepOnFailure = request.keepOnFailure && !willRetry;
    throw await cleanUpAfterFailure(error, { ...request, keepOnFailure }, { engine, created, observed, plan });
  }
}
