/** Decides which members have files that must be set aside, and whether they can copy the data from the others. */
import type { ProgressCheck } from '../health/checks/check-progress.js';
import type { EmptiedMembers } from '../health/checks/emptied.js';
import { findLostVoters } from '../health/checks/diagnose.js';
import { hasQuorum } from '../health/checks/member-files.js';
import type { EnsembleView } from '../health/view.js';
import { quorumOf } from '../model/members.js';
import type { Progress } from '../model/progress.js';
import { membersOf } from '../observe/addresses.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { chooseSetAside, refuseDataLoss, refuseEarlierLoss } from './data-loss.js';

export interface DataCheck {
  /** The members whose files have to be set aside. */
  readonly emptied: readonly number[];
  /** How far the data of the running members has advanced. */
  readonly running: ProgressCheck;
  /**
   * The stored progress that shows an earlier data loss, which the user accepts. Undefined if there was no such loss.
   */
  readonly acceptedLoss: Progress | undefined;
  readonly hasQuorum: boolean;
}

/** Returns whether the ensemble has its own data. It has none if it was never started or is being restored. */
const hasOwnData = (observed: ObservedEnsemble): boolean => !observed.restore && !isNeverStarted(observed);

/** The state that was read from the members. */
interface DataInput {
  readonly view: EnsembleView;
  readonly running: ProgressCheck;
  readonly emptied: EmptiedMembers;
}

/** Chooses the members whose files are set aside. Throws `refused` if data would be lost without the user's consent. */
export function evaluateData(
  observed: ObservedEnsemble,
  { view, running, emptied }: DataInput,
  acceptDataLoss: boolean,
): DataCheck {
  const { name } = observed;
  const acceptedLoss = [running.progress, emptied.progress].find((progress) => progress?.loss);
  if (!acceptDataLoss) refuseEarlierLoss(name, acceptedLoss);
  const findings = { running, acceptedLoss, hasQuorum: hasQuorum(view) };
  const lost = [...emptied.members.map(({ id }) => id), ...findLostVoters(view)];
  const members = membersOf(observed);
  const voters = members.filter(({ role }) => role === 'participant');
  const withoutData = voters.filter(({ id }) => lost.includes(id));
  if (!acceptDataLoss && emptied.members.length > 0)
    refuseDataLoss(name, members, withoutData, { emptied, unsaved: running.unsaved });
  const intact = voters.map(({ id }) => id).filter((id) => !lost.includes(id));
  const quorum = quorumOf(voters.length);
  const startsFromLess = acceptDataLoss && intact.length < quorum && hasOwnData(observed);
  // If the voters start with less data, the observers' files are set aside, too. An observer with more data than its
  // leader would be overwritten, or could not follow that leader.
  const observers = startsFromLess ? members.filter(({ role }) => role === 'observer').map(({ id }) => id) : [];
  return { ...findings, emptied: [...chooseSetAside(emptied, intact, quorum), ...observers] };
}
