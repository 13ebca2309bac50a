/**
 * Delays the start of some members until a quorum of the other members has shown that its leader has the right data.
 */
import { Lazy } from '../../runtime/async/lazy.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { awaitReady, type AwaitResult } from '../health/await-ready.js';
import { findLateStarters } from '../health/checks/late-starters.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';
import { evaluateReadiness } from '../health/readiness.js';
import { membersOf, ensembleReachability } from '../observe/addresses.js';
import { mayCopyDisputedData, syncingMembers } from '../plan/dispute-guard.js';
import type { OperationPlan } from '../plan/operations.js';
import type { StartGate } from './apply-context.js';
import { notReadyError } from './up-failure.js';
import { step } from '../../runtime/step-observer.js';
import type { ActionContext } from '../../action-context.js';

export function createStartGate(
  observed: ObservedEnsemble,
  { operations }: OperationPlan,
  timeoutMs: number,
  { engine, probe, observer, signal }: ActionContext,
): StartGate {
  const { name } = observed;
  const starting = syncingMembers(operations);
  const lateStarters = new Lazy<readonly number[]>();
  const quorum = new Lazy<AwaitResult>();

  async function awaitOthers(delayedMembers: readonly number[]): Promise<AwaitResult> {
    const willRun = (id: number): boolean =>
      starting.includes(id) || observed.members.get(id)?.container.state === 'running';
    const voters = membersOf(observed).filter(({ role }) => role === 'participant');
    const only = voters.map(({ id }) => id).filter((id) => willRun(id) && !delayedMembers.includes(id));
    const stepName = `compare ${formatMemberIds(only)} before starting ${formatMemberIds(delayedMembers)}`;
    return step({ observer, signal }, stepName, async () => {
      const current = await observe(engine, name, { details: true });
      const options = { timeoutMs: timeoutMs / 2, signal, probe, only, untilStarted: true };
      return awaitReady(engine, current, { ...options, level: 'in-sync' });
    });
  }

  return async (member) => {
    if (ensembleReachability(engine, observed).kind === 'none') return;
    const delayedMembers = await lateStarters.get(() => findLateStarters(engine, observed, starting));
    if (!delayedMembers.includes(member)) return;
    // If the others do not form a quorum in time, this member starts anyway, because they need it.
    const { ensemble } = await quorum.get(() => awaitOthers(delayedMembers));
    if (!mayCopyDisputedData(ensemble.members, [member])) return;
    const readiness = evaluateReadiness(ensemble.members, { level: 'same-data' });
    throw notReadyError(name, timeoutMs, { ensemble, readiness, outcome: 'hopeless' });
  };
}
