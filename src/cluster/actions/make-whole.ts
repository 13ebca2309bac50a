/** The first stage of `up`. After a failure, only what this run created is removed; no other change is undone. */
import type { Made } from '../apply/apply-context.js';
import { applyPlan } from '../apply/apply.js';
import type { Outage } from '../apply/roll.js';
import { rollingStepsOf } from '../apply/rolling-steps.js';
import { createStartGate } from '../apply/start-gate.js';
import { afterFailure, noQuorumBeforeRecreation } from '../apply/up-failure.js';
import { withoutPort, type UpContext } from '../gather/up-context.js';
import { awaitReady, type AwaitResult } from '../health/await-ready.js';
import type { Cluster } from '../health/status/describe.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { suggestUndo } from '../plan/change.js';
import { disputedSync } from '../plan/dispute-guard.js';
import type { MembersStage } from '../plan/stages.js';
import { suggestContinuation, type UpRequest } from '../plan/up-request.js';
import { awaitAnswer, awaitMembers, currentCluster, readyCluster } from './up-waits.js';

export async function makeWhole(
  { plan, awaited: only, isMovable }: MembersStage,
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<{ readonly cluster: Cluster; readonly outages: readonly Outage[] }> {
  const { engine, observer, signal } = context;
  const { name, timeoutMs } = request;
  const order = plan.operations.flatMap((operation) => ('position' in operation ? [operation.member.id] : []));
  const ways = [suggestContinuation(request), ...suggestUndo(name, plan.differences, observed.record?.settings)];
  const rollingSteps = rollingStepsOf({ name, timeoutMs, verb: 'replaced', order, ways, isForced: false }, context);
  // A member that does not start keeps its container, through which a lock-out reaches its users.
  const made: Made = { containers: [], networks: [], isKept: request.users !== undefined && !plan.isCreation };
  // Without the containers nothing would show a fault in the data, and it could not be cured.
  const keepForCure = ({ readiness: { dispute, verdicts } }: AwaitResult): void => {
    const isOfData = dispute !== undefined || verdicts.some(({ problem }) => problem?.cure.by === 'rebuild');
    if (isOfData && !plan.isCreation && !context.data) made.isKept = true;
  };
  const startGate = createStartGate(observed, plan, timeoutMs, context);
  try {
    await applyPlan({
      engine,
      plan,
      observed,
      observer,
      signal,
      made,
      probe: context.probe,
      waits: {
        awaitAnswer: (members) => awaitAnswer(members, { ...observed, record: plan.record }, timeoutMs, context),
        async awaitQuorum(ids) {
          const result = await awaitMembers(request, context, {
            only: ids,
            step: `wait until members ${ids.join(', ')} are in sync`,
          });
          keepForCure(result);
          const waiting = plan.members.map(({ id }) => id).filter((id) => !ids.includes(id));
          if (result.ended !== 'ready' && result.readiness.dispute) throw disputedSync(result.ensemble, waiting);
          if (result.ended !== 'ready') throw noQuorumBeforeRecreation(name, ids, result);
        },
      },
      rollingSteps,
      // Without the containers, the difference that has stopped a member could not be examined.
      startGate: (id) =>
        startGate(id).catch((error: unknown) => {
          if (!signal.aborted) made.isKept = true;
          throw error;
        }),
      ...(context.data && { data: context.data }),
    });
    const { outages } = rollingSteps;
    if (!only) return { cluster: await currentCluster(name, context), outages };
    // Without a change there is nothing to tell, and the engine's answer is still good.
    const result =
      plan.operations.length === 0
        ? await awaitReady(engine, observed, { timeoutMs, signal, probe: context.probe, only })
        : await awaitMembers(request, context, { only, step: 'wait until the ensemble is ready' });
    keepForCure(result);
    return { cluster: await readyCluster(request, result, engine), outages };
  } catch (error) {
    // What is created again with other ports is removed in any case.
    const isTriedAgain = isMovable && withoutPort(error, context) !== undefined;
    const keepOnFailure = request.keepOnFailure && !isTriedAgain;
    throw await afterFailure(error, { ...request, keepOnFailure }, { engine, made, observed, plan });
  }
}
