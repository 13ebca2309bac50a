/** Decides which members have lost data, and whether they can copy it from the others. Pure. */
import type { ProgressCheck } from '../health/checks/check-progress.js';
import type { EmptiedMember, EmptiedMembers } from '../health/checks/emptied.js';
import { findLostVoters } from '../health/checks/diagnose.js';
import { hasQuorum } from '../health/checks/member-files.js';
import type { EnsembleView } from '../health/view.js';
import { quorumOf } from '../../servers/health/index.js';
import { needsRecovery, type Progress } from '../model/progress.js';
import { membersOf } from '../observe/addresses.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { findLostHosts } from '../topology/lost-hosts.js';

export interface DataCheck {
  readonly view: EnsembleView;
  /** The voters whose volumes exist, but have lost files. */
  readonly emptied: readonly EmptiedMember[];
  /** The voters that have lost their data in any way. */
  readonly lost: readonly number[];
  /** How far the data of the running members has advanced. */
  readonly running: ProgressCheck;
  /** The progress record, including any earlier loss. */
  readonly progress: Progress | undefined;
  readonly hasQuorum: boolean;
  /** Whether the ensemble can continue only from less than it may have acknowledged. */
  readonly needsRecovery: boolean;
}

/** Returns whether the ensemble has its own data. It has none if it was never started or is being restored. */
const hasOwnData = (observed: ObservedEnsemble): boolean => !observed.restore && !isNeverStarted(observed);

/** The state that was read from the members. */
interface DataInput {
  readonly view: EnsembleView;
  readonly running: ProgressCheck;
  readonly emptied: EmptiedMembers;
}

/** With `givesUpHosts`, the members on lost hosts of a swarm count as lost, if the others can form a quorum. */
export function evaluateData({ view, running, emptied }: DataInput, givesUpHosts: boolean): DataCheck {
  const { observed } = view;
  const voters = membersOf(observed).flatMap(({ id, role }) => (role === 'participant' ? [id] : []));
  const quorum = quorumOf(voters.length);
  const onLostHosts = voters.filter((id) => findLostHosts(observed).some(({ member }) => member.id === id));
  const canGiveUp = givesUpHosts && voters.length - onLostHosts.length >= quorum;
  const withoutData = [...emptied.members.map(({ id }) => id), ...findLostVoters(view)];
  const lost = voters.filter((id) => (onLostHosts.includes(id) ? canGiveUp : withoutData.includes(id)));
  const isQuorumLost = hasOwnData(observed) && !hasQuorum(view) && voters.length - lost.length < quorum;
  const records = [running.progress, emptied.progress];
  return {
    view,
    emptied: emptied.members,
    lost,
    running,
    progress: records.find(needsRecovery) ?? emptied.progress ?? running.progress,
    hasQuorum: hasQuorum(view),
    needsRecovery: isQuorumLost || records.some(needsRecovery),
  };
}
