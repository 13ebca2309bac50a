/**
 * Protects the quorum of a healthy ensemble when a command stops, restarts or removes single members. Pure. The check
 * uses the members' state from just before the command, so two commands that affect different members at the same time
 * do not see each other.
 */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { quorumOf, hasTimedOut, isVoter } from '../../servers/health/index.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import type { MemberView } from '../health/member-view.js';
import { evaluateReadiness } from '../health/readiness.js';
import { findProtectedMembers } from '../health/liveness.js';

export interface QuorumRisk {
  readonly name: string;
  /** All members, as returned by `verifyMembers`. */
  readonly members: readonly MemberView[];
  /** Ids of the members to stop, restart or remove. */
  readonly affected: readonly number[];
  /** Name of the command. */
  readonly command: 'stop' | 'restart' | 'rm';
}

const GERUNDS = { stop: 'Stopping', restart: 'Restarting', rm: 'Removing' } as const;

/**
 * Returns an error (exit code 12) if there is a quorum now and there would be none without these members. Returns
 * undefined if the command may proceed; an ensemble without a quorum cannot lose it. Every member that may be serving
 * requests counts towards the current quorum. Only members that are verified to be in sync count towards the remaining
 * quorum.
 */
export function findQuorumLoss({ name, members, affected, command }: QuorumRisk): ZkdError | undefined {
  const voterIds = members.filter(isVoter).map(({ id }) => id);
  const voters = evaluateReadiness(members).evaluations.filter(({ id }) => voterIds.includes(id));
  const presumed = findPresumedVoters(members);
  const serving = voters.filter(({ id, serves }) => serves !== false || presumed.includes(id)).map(({ id }) => id);
  const remaining = voters.filter(({ id, inSync }) => inSync === true && !affected.includes(id));
  const needed = quorumOf(voters.length);
  if (serving.length < needed || remaining.length >= needed || !serving.some((id) => affected.includes(id)))
    return undefined;
  const ids = [...new Set(affected)];
  const slow = members.filter((member) => hasTimedOut(member) && !affected.includes(member.id)).map(({ id }) => id);
  const verb = presumed.length > 0 ? 'may be' : 'are';
  const timeouts = slow.length > 0 ? `. There was no response in time from ${formatMemberIds(slow)}` : '';
  return new ZkdError(
    'refused',
    `${GERUNDS[command]} ${formatMemberIds(ids)} would break the quorum of ensemble "${name}": ` +
      `${serving.length} of ${voters.length} voting members ${verb} serving, ${remaining.length} would be left in sync, and a quorum needs ${needed}${timeouts}`,
    {
      suggestions: [cmd`zkd cluster status ${name}`, 'Run the same command with --force'],
      details: { cluster: name, members: ids, serving, needed, override: '--force' },
    },
  );
}

/** Returns the voters that are assumed to have a quorum, because at least one of them has not reported its state. */
function findPresumedVoters(members: readonly MemberView[]): number[] {
  const voters = findProtectedMembers(members).filter(isVoter);
  const hasReported = ({ health }: MemberView): boolean =>
    health.probeFailure === null || health.probeFailure === 'not-serving';
  return voters.every(hasReported) ? [] : voters.map(({ id }) => id);
}
