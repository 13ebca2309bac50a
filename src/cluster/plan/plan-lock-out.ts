/** Plans the removal of users from an ensemble in which some members are unavailable. Pure. */
import type { DesiredMember } from '../model/members.js';
import { quorumOf } from '../../servers/health/index.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { networkName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { unreachableMembers } from '../observe/security/trust.js';
import { membersOf, recordInUse } from '../observe/addresses.js';
import type { Operation, OperationPlan } from './operations.js';
import { describeOutage, restartOperations, type ClusterHealth, describeUnverifiedQuorum } from './plan-roll.js';
import type { Consequence } from '../model/consequence.js';

export interface LockOutPlan extends OperationPlan {
  /** The members that no restart waits for. */
  readonly unavailable: readonly number[];
  /** The consequences that the user has to confirm first. */
  readonly questions: readonly Consequence[];
  /**
   * The outage that any restart of this ensemble causes. It needs no question, because running the command counts as
   * consent.
   */
  readonly implied: readonly Consequence[];
}

/**
 * Plans a lock-out, which removes users without waiting for unavailable members. `record` no longer contains the users,
 * and `trustingMembers` lists the members that still accept them.
 */
export function planLockOut(
  observed: ObservedEnsemble,
  record: EnsembleRecord,
  trustingMembers: readonly number[],
  health: ClusterHealth,
): LockOutPlan {
  const members = membersOf({ ...observed, record: recordInUse(observed) });
  const lost = unreachableMembers(observed);
  const isRunning = ({ id }: DesiredMember): boolean =>
    observed.members.get(id)?.container.state === 'running' && !lost.includes(id);
  const affected = members.filter(({ id }) => trustingMembers.includes(id));
  const saved = saveUsers(observed, record);
  const withdrawn = affected
    .filter((member) => !isRunning(member))
    .flatMap((member) => planWithdrawal(member, observed, keysOf(saved)));
  const running = affected.filter(isRunning);
  const restarted = restartOperations(running, observed, health).map((operation): Operation => {
    const after = [...keysOf([...saved, ...withdrawn]), ...operation.after];
    return operation.kind === 'restart-member' ? { ...operation, after, onlyUsers: true } : { ...operation, after };
  });
  return {
    record,
    members,
    network: record.settings.network ?? networkName(record.cluster),
    operations: [...saved, ...withdrawn, ...restarted],
    unavailable: members.map(({ id }) => id).filter((id) => !health.healthy.has(id)),
    ...describeConsequences(members, running, health),
  };
}

const keysOf = (operations: readonly Operation[]): string[] => operations.map(({ key }) => key);

function saveUsers(observed: ObservedEnsemble, record: EnsembleRecord): Operation[] {
  if (record.revision === observed.record?.revision) return [];
  return [{ key: 'record-change', after: [], kind: 'record-change', record, subject: 'the new settings' }];
}

function planWithdrawal(member: DesiredMember, observed: ObservedEnsemble, after: readonly string[]): Operation[] {
  const old = observed.members.get(member.id);
  return old ? [{ key: `withdraw-${member.id}`, after, kind: 'withdraw-users', member, old }] : [];
}

function describeConsequences(
  members: readonly DesiredMember[],
  restarted: readonly DesiredMember[],
  health: ClusterHealth,
): Pick<LockOutPlan, 'questions' | 'implied'> {
  const { healthy } = health;
  const unverified = describeUnverifiedQuorum(members, restarted, health);
  if (unverified.length > 0) return { questions: unverified, implied: [] };
  const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id);
  const serving = voters.filter((id) => healthy.has(id));
  const restartedVoters = serving.filter((id) => restarted.some((member) => member.id === id));
  if (restartedVoters.length === 0 || serving.length > quorumOf(voters.length)) return { questions: [], implied: [] };
  const implied = describeOutage(voters.length);
  if (implied.length > 0) return { questions: [], implied };
  const down = formatMemberIds(voters.filter((id) => !healthy.has(id)));
  const text = `an outage: without ${down}, nothing can be read or written during the restart of ${formatMemberIds(restartedVoters)}`;
  return { questions: [{ kind: 'outage-without-members', text }], implied };
}
