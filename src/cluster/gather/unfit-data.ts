/** Finds members whose files were emptied in part or in whole. Checks that the other members can pass their data on. */
import type { Engine } from '../../engine/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { quorumOf } from '../model/members.js';
import { checkProgress } from '../health/checks/check-progress.js';
import { lostVoters } from '../health/checks/examine.js';
import { findEmptied, hasQuorum } from '../health/checks/member-files.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers, type EnsembleView } from '../health/view.js';
import { membersOf } from '../observe/addresses.js';
import { chooseSetAside, refuseDataLoss, refuseEarlierLoss } from '../plan/data-loss.js';
import { hasOwnData, type DataCheck } from '../plan/unfit-data.js';
import { onlyInMemory } from '../plan/unsaved-guards.js';
import type { UpContext } from './up-context.js';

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

/** A rescue restarts the members that are left. */
export async function refuseUnsavedRescue(engine: Engine, view: EnsembleView): Promise<void> {
  const { name } = view.observed;
  const ids = (await checkProgress(engine, view)).unsaved.map(({ id }) => id);
  if (ids.length === 0) return;
  throw onlyInMemory(name, ids, [
    'This passes it on without a restart:',
    cmd`zkd cluster up ${name} --accept-data-loss`,
  ]);
}
