/**
 * Tells members that may only be slow from members that are down. A missing response shows nothing, because a busy host
 * or a long garbage collection has the same effect as a server that hangs. Pure.
 */
import { hasBadCertificate, hasTimedOut, isVoter, quorumOf } from '../../servers/health/index.js';
import type { StartPhase } from '../../servers/server-log/index.js';
import type { MemberView } from './member-view.js';
import { findProblemInEvidence, isCrashLoop, uptimeMs } from './problems/container-problems.js';

/** Returns whether a member runs and is not crashing, so that it may be serving clients, or may be about to. */
export function isLive(member: MemberView): boolean {
  const { observed, isAttached, health } = member;
  if (observed?.container.state !== 'running' || !isAttached || hasBadCertificate(health)) return false;
  const isOnLostHost = observed.container.swarmError !== undefined && health.probeFailure !== null;
  return !isOnLostHost && !isCrashLoop(member) && !hasNoClientPort(member);
}

const isPortClosed = ({ health }: MemberView): boolean =>
  health.probeFailure === 'closed' || health.probeFailure === 'port-closed';

/** Returns whether a member's log shows that it runs without a client port, which only a restart opens again. */
export const hasNoClientPort = (member: MemberView): boolean =>
  isPortClosed(member) && (member.evidence?.findings?.some(({ kind }) => kind === 'no-client-port') ?? false);

/** Returns the live members if enough of them vote to form a quorum. Otherwise there is no quorum to protect. */
export function findProtectedMembers(members: readonly MemberView[]): MemberView[] {
  const live = members.filter(isLive);
  const quorum = quorumOf(members.filter(isVoter).length);
  return live.filter(isVoter).length >= quorum ? live : [];
}

/** Returns what a member is doing if it is still starting, and nothing shows that its start will fail. */
export function startPhaseOf(member: MemberView): StartPhase | undefined {
  const { health, evidence } = member;
  if (!isLive(member) || health.status?.mode || findProblemInEvidence(member)) return undefined;
  if (isBeforeFirstLine(member)) return 'launching';
  // A server that reports an election waits for the other members.
  const isElecting = evidence?.startPhase === 'joining' && health.probeFailure === 'not-serving';
  return isElecting ? undefined : evidence?.startPhase;
}

/** On a busy host, the start script of the image can take this long to print its first line. */
const MAX_FIRST_LINE_MS = 60_000;

function isBeforeFirstLine(member: MemberView): boolean {
  return isPortClosed(member) && member.evidence?.logTail.length === 0 && uptimeMs(member) < MAX_FIRST_LINE_MS;
}

export const isStarting = (member: MemberView): boolean => startPhaseOf(member) !== undefined;

/** Returns whether more time may be all that a member needs. */
export const mayBeSlow = (member: MemberView): boolean => isStarting(member) || (isLive(member) && hasTimedOut(member));
