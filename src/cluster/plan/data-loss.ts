/** Rejects a start with less data than the ensemble is known to have had, unless the user accepts the loss. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatHex } from '../../zookeeper/index.js';
import { formatMemberIds, quorumOf, type DesiredMember } from '../model/members.js';
import { committedZxid, type Progress } from '../model/progress.js';
import type { UnsavedMember } from '../health/checks/check-progress.js';
import { NONE_EMPTIED, type EmptiedMembers, type EmptiedMember } from '../health/checks/emptied.js';
import {
  describeLoss,
  describeProgress,
  suggestLossRecovery,
  suggestBackup,
} from '../health/problems/progress-problems.js';

export interface DataFindings {
  readonly emptied?: EmptiedMembers;
  readonly unsaved?: readonly UnsavedMember[];
}

const committedDetails = (progress: Progress | undefined): object =>
  progress && committedZxid(progress) > 0n ? { committedZxid: formatHex(committedZxid(progress)) } : {};

/**
 * Rejects the plan if too many voting members have lost their data. Such a member must not vote before it has the data
 * again. Together with another empty or outdated member, it could outvote acknowledged writes. So the others must be
 * able to form a quorum without it.
 */
export function refuseDataLoss(
  name: string,
  members: readonly DesiredMember[],
  lost: readonly DesiredMember[],
  { emptied = NONE_EMPTIED, unsaved = [] }: DataFindings = {},
): void {
  const voters = members.filter(({ role }) => role === 'participant');
  if (voters.length - lost.length >= quorumOf(voters.length)) return;
  const ids = lost.map(({ id }) => id);
  const { progress } = emptied;
  const state = emptied.members.some(({ zxid }) => zxid !== undefined) ? 'is incomplete' : 'is missing';
  const others = lost.length < voters.length ? ', and the other voting members do not form a quorum' : '';
  const lines = [
    `The data of ${formatMemberIds(ids)} of ensemble "${name}" ${state}${others}: starting without this data may lose acknowledged writes`,
    ...(progress && committedZxid(progress) > 0n ? [describeProgress(progress)] : []),
    ...emptied.members.map((member) => `member ${member.id}: ${describeFiles(member)}`),
  ];
  // A rescue needs any one member with data, even an observer. It restarts that member, so it is not suggested while
  // data is only in memory.
  const canRescue = lost.length < members.length && unsaved.length === 0;
  throw new ZkdError('refused', lines.join('\n  '), {
    suggestions: canRescue
      ? suggestRescue(name)
      : ['Restore the data volumes if you have a copy', ...suggestLossRecovery(name)],
    details: { membersWithoutData: ids, override: '--accept-data-loss', ...committedDetails(progress) },
  });
}

const suggestRescue = (name: string): Suggestion[] => [
  'Restore the data volumes, or continue with the most recent data that is left:',
  cmd`zkd cluster rescue ${name}`,
  suggestBackup(name),
  'If the data does not matter:',
  cmd`zkd cluster up ${name} --accept-data-loss`,
];

function describeFiles({ zxid, hasGap }: EmptiedMember): string {
  if (zxid === undefined) return 'it has no snapshot';
  if (zxid === 0n) return 'it has only the empty tree from its first start';
  return `its files ${hasGap ? 'have a gap after' : 'are missing transactions, and end at'} ${formatHex(zxid)}`;
}

/** Rejects if the ensemble has already started with less data, and the user has not accepted that yet. */
export function refuseEarlierLoss(name: string, progress: Progress | undefined): void {
  const loss = progress?.loss;
  if (!loss) return;
  const cause = `member ${loss.member}: ${describeLoss(loss, progress)}`;
  throw new ZkdError('refused', `Ensemble "${name}" has lost data\n  ${cause}`, {
    suggestions: suggestLossRecovery(name),
    details: { cluster: name, override: '--accept-data-loss', ...committedDetails(progress) },
  });
}

/**
 * Returns the members whose files are set aside. These are normally all members that have lost data. The exception is a
 * member that still has more data than any other voter is known to have: it keeps its files, and the others copy from
 * it. `intact` lists the voters that have lost nothing.
 */
export function chooseSetAside(
  { members, progress }: EmptiedMembers,
  intact: readonly number[],
  quorum: number,
): number[] {
  const [best] = members
    .flatMap(({ id, zxid, hasGap }) => (zxid === undefined ? [] : [{ id, zxid, hasGap }]))
    .sort((a, b) => Number(a.hasGap) - Number(b.hasGap) || Number(b.zxid - a.zxid));
  const isBehindBest = (id: number): boolean => {
    const zxid = progress?.members[id]?.zxid;
    return best !== undefined && !best.hasGap && zxid !== undefined && BigInt(zxid) < best.zxid;
  };
  const keptMemberId = intact.length < quorum && intact.every(isBehindBest) ? best?.id : undefined;
  return members.map(({ id }) => id).filter((id) => id !== keptMemberId);
}
