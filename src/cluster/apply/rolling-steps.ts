/** Defines how a rolling restart waits for members and which errors it reports. It also applies to replaced members. */
import { messageOf, ZkdError } from '../../errors.js';
import { uniqueSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';
import { quorumOf, isVoter, PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import type { MemberView } from '../health/member-view.js';
import { verifyMembers } from '../health/checks/verify.js';
import { evaluateReadiness } from '../health/readiness.js';
import { CHOOSE_FREE_PORTS } from '../placement/port-owner.js';
import { mayCopyDisputedData } from '../plan/dispute-guard.js';
import { concurrentRemovalError } from './apply.js';
import type { RollingSteps } from './roll.js';
import { awaitReady, type AwaitResult } from '../health/await-ready.js';
import { observe } from '../observe/observe.js';
import { notReadyError } from './up-failure.js';
import { viewMembers, type EnsembleView } from '../health/view.js';
import { membersOf } from '../observe/addresses.js';
import type { ActionContext } from '../../action-context.js';

export interface RollingStepsRequest {
  readonly name: string;
  readonly timeoutMs: number;
  /** What the command does to the members. */
  readonly verb: 'replaced' | 'restarted';
  /** The ids of the members, in the order in which they are restarted or replaced. */
  readonly order: readonly number[];
  /** Suggested commands to continue or to undo the change. */
  readonly recoveryCommands: readonly Suggestion[];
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
  return {
    outages: [],
    async awaitAll() {
      const observed = await observeEnsemble();
      const ids = membersOf(observed).map(({ id }) => id);
      const only = ids.filter((id) => !skipped.includes(id));
      return awaitReady(engine, observed, { timeoutMs, signal, probe, only, level: 'in-sync' });
    },
    async refuseDispute(id, knownView) {
      if (isForced) return;
      const ensemble = knownView ?? (await verifyEnsemble());
      if (!mayCopyDisputedData(ensemble.members, [id])) return;
      const readiness = evaluateReadiness(ensemble.members, { level: 'same-data' });
      throw rollStoppedError(request, 'before', id, { ensemble, readiness, outcome: 'hopeless' });
    },
    async serves(id) {
      if (isForced) return false;
      const { members } = await verifyEnsemble();
      if (members.every((member) => skipped.includes(member.id))) return false;
      return mayQuorumDependOn(id, members);
    },
    notReadyError: (when, member, result) => rollStoppedError(request, when, member, result),
    startFailedError: (member, error) => startFailedError(request, member, error),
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

/**
 * Creates the error (exit code 7) for a rolling restart that timed out. The quorum is as healthy as before. The error
 * suggests how to continue and, if possible, how to undo the change.
 */
function rollStoppedError(
  request: RollingStepsRequest,
  when: 'before' | 'after',
  member: number,
  result: AwaitResult,
): ZkdError {
  const { name, timeoutMs, verb, recoveryCommands } = request;
  if (result.outcome === 'gone') return concurrentRemovalError(name);
  const { message, details, suggestions } = notReadyError(name, timeoutMs, result);
  const headline =
    when === 'before' ? `Member ${member} was not ${verb}` : `Member ${member} is not in sync after it was ${verb}`;
  return new ZkdError(
    'timeout',
    `${headline}, so the command stopped, and the remaining members were not ${verb}\n${message}`,
    {
      suggestions: uniqueSuggestions([...suggestions, ...recoveryCommands]),
      details: { ...details, ...describeRollProgress(request, member, when === 'after') },
    },
  );
}

/** Creates the error for a member that did not start. Keeps the original code, for example that of a port conflict. */
function startFailedError(request: RollingStepsRequest, member: number, error: unknown): unknown {
  if (!(error instanceof ZkdError)) return error;
  const { verb, recoveryCommands } = request;
  return new ZkdError(
    error.code,
    `Member ${member} could not be started after it was ${verb}, so the command stopped, and the remaining members were not ${verb}\n${messageOf(error)}`,
    {
      cause: error,
      suggestions: [...recoveryCommands, ...error.suggestions.filter((suggestion) => suggestion !== CHOOSE_FREE_PORTS)],
      details: { ...error.details, ...describeRollProgress(request, member, true) },
    },
  );
}

function describeRollProgress(
  { order, verb }: RollingStepsRequest,
  member: number,
  wasStopped: boolean,
): Record<string, unknown> {
  const position = order.indexOf(member);
  return {
    [verb]: order.slice(0, position),
    failed: wasStopped ? member : null,
    remaining: order.slice(position + (wasStopped ? 1 : 0)),
  };
}
