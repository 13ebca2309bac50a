/** Finds members whose files were emptied in part or in whole. Checks that the other members can pass their data on. */
import { quorumOf } from '../model/members.js';
import type { Progress } from '../model/progress.js';
import { checkProgress, type ProgressCheck } from '../health/checks/check-progress.js';
import { lostVoters } from '../health/checks/examine.js';
import { findEmptied, hasQuorum } from '../health/checks/member-files.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers } from '../health/view.js';
import { membersOf } from '../observe/addresses.js';
import { chooseSetAside, refuseDataLoss, refuseEarlierLoss } from './data-loss.js';
import type { UpContext } from './up-request.js';

export interface DataCheck {
  /** The members whose files have to be set aside. */
  readonly emptied: readonly number[];
  /** What was found in the running members. */
  readonly running: ProgressCheck;
  /** The record of a loss that the user accepts, if the ensemble has already started with less data. */
  readonly acceptedLoss: Progress | undefined;
  readonly hasQuorum: boolean;
}

/** Otherwise its members have no data yet, or are getting that of a backup. */
const hasOwnData = (observed: ObservedEnsemble): boolean => !observed.restore && !isNeverStarted(observed);

/** Compares the members' files with what the ensemble had. Throws `refused` if no quorum has all of that. */
export async function checkEmptied(
  observed: ObservedEnsemble,
  { engine, probe, signal }: Pick<UpContext, 'engine' | 'probe' | 'signal'>,
  { acceptDataLoss = false, mayCreate = false } = {},
): Promise<DataCheck> {
  const { name } = observed;
  const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const [running, emptied] = await Promise.all([checkProgress(engine, view), findEmptied(engine, view, mayCreate)]);
  const acceptedLoss = [running.progress, emptied.progress].find((progress) => progress?.loss);
  if (!acceptDataLoss) refuseEarlierLoss(name, acceptedLoss);
  const found = { running, acceptedLoss, hasQuorum: hasQuorum(view) };
  const lost = [...emptied.members.map(({ id }) => id), ...lostVoters(view)];
  const members = membersOf(observed);
  const voters = members.filter(({ role }) => role === 'participant');
  const withoutData = voters.filter(({ id }) => lost.includes(id));
  if (!acceptDataLoss && emptied.members.length > 0)
    refuseDataLoss(name, members, withoutData, { emptied, unsaved: running.unsaved });
  const intact = voters.map(({ id }) => id).filter((id) => !lost.includes(id));
  const quorum = quorumOf(voters.length);
  const startsFromLess = acceptDataLoss && intact.length < quorum && hasOwnData(observed);
  // An observer with more data than its leader would be overwritten, or could not follow it.
  const observers = startsFromLess ? members.filter(({ role }) => role === 'observer').map(({ id }) => id) : [];
  return { ...found, emptied: [...chooseSetAside(emptied, intact, quorum), ...observers] };
}
