/** Defines how a rolling restart waits for members and which errors it reports. It also applies to replaced members. */
import { ZkdError, hasCode } from '../../errors.js';
import { quorumOf, isVoter, PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import type { MemberView } from '../health/member-view.js';
import { verifyMembers } from '../health/checks/verify.js';
import { evaluateReadiness } from '../health/readiness.js';
import { mayCopyDisputedData } from '../plan/dispute-guard.js';
import type { RollingSteps } from './roll.js';
import { awaitReady } from '../health/await-ready.js';
import { observe } from '../observe/observe.js';
import { viewMembers, type EnsembleView } from '../health/view.js';
import { membersOf } from '../observe/addresses.js';
import type { ActionContext } from '../../action-context.js';
import { rollStoppedError, startFailedError, withRollProgress, type RollDescription } from './roll-failure.js';

export interface RollingStepsRequest extends RollDescription {
  /** Whether to restart members without waiting for the others first. */
  readonly isForced: boolean;
  /** Unavailable members that no step waits for. */
  readonly skipped?: readonly number[];
}

export type RollingStepsContext = Omit<ActionContext, 'observer'>;

export function createRollingSteps(
  request: RollingStepsRequest,
  { engine, probe, signal }: RollingStepsContext,
): RollingSteps {
  const { name, timeoutMs, isForced, skipped = [] } = request;
  const observeEnsemble = () => observe(engine, name, { details: true });
  const probeOptions = { probe, timeoutMs: PROBE_TIMEOUT_MS, signal };
  const verifyEnsemble = async (): Promise<EnsembleView> => {
    const view = await viewMembers(engine, await observeEnsemble(), probeOptions);
    return verifyMembers(engine, view, probeOptions);
  };
  const finished: number[] = [];
  // An error keeps its own reason, such as `port-taken`, so that cannot tell whether it already describes the progress.
  let hasStopped = false;
  const stopWith = <T>(error: T): T => {
    hasStopped = true;
    return error;
  };
  return {
    outages: [],
    finished,
    async awaitAll(selected) {
      const observed = await observeEnsemble();
      const ids = membersOf(observed).map(({ id }) => id);
      const only = selected ?? ids.filter((id) => !skipped.includes(id));
      return awaitReady(engine, observed, { timeoutMs, signal, probe, only, level: 'in-sync' });
    },
    async refuseDispute(id, knownView) {
      if (isForced) return;
      const ensemble = knownView ?? (await verifyEnsemble());
      if (!mayCopyDisputedData(ensemble.members, [id])) return;
      const readiness = evaluateReadiness(ensemble.members, { level: 'same-data' });
      throw stopWith(
        rollStoppedError(request, { finished, failed: null }, id, { ensemble, readiness, outcome: 'hopeless' }),
      );
    },
    async serves(id) {
      if (isForced) return false;
      const { members } = await verifyEnsemble();
      if (members.every((member) => skipped.includes(member.id))) return false;
      return mayQuorumDependOn(id, members);
    },
    notReadyError: (when, member, result) =>
      stopWith(rollStoppedError(request, { finished, failed: when === 'after' ? member : null }, member, result)),
    startFailedError: (member, error) => stopWith(startFailedError(request, { finished, failed: member }, error)),
    explainFailure(error, result) {
      if (!(error instanceof ZkdError) || request.order.length === 0 || signal.aborted) return error;
      // After a conflict, another process decides what happens to the members.
      if (hasStopped || hasCode(error, 'conflict')) return error;
      return withRollProgress(error, request, { finished, failed: null, result });
    },
  };
}

/** Returns whether the member is in sync, or may be needed for a quorum that works. */
function mayQuorumDependOn(memberId: number, members: readonly MemberView[]): boolean {
  const { evaluations } = evaluateReadiness(members);
  const memberEvaluation = evaluations.find(({ id }) => id === memberId);
  if (memberEvaluation?.inSync === true) return true;
  const othersInSync = evaluations.filter(({ id, inSync }) => id !== memberId && inSync);
  // If no write succeeds, there is no quorum to protect, and waiting for one would block the repair.
  if (memberEvaluation?.serves === false || othersInSync.length === 0) return false;
  const voters = members.filter(isVoter).map(({ id }) => id);
  const votersInSync = othersInSync.filter(({ id }) => voters.includes(id));
  return votersInSync.length < quorumOf(voters.length);
}
