/** The one judgement of an ensemble's health, from which all commands and guards take their answers. Pure. */
import { findCrashProblem } from './problems/container-problems.js';
import { compareData, type Dispute } from './problems/data-agreement.js';
import { effectiveEpoch, hasBadCertificate } from '../observe/servers/probe-member.js';
import { findLeader } from './leader.js';
import { hasRoundTrip, isAtConnectionLimit, isVoter, type MemberView } from './member-view.js';
import type { Problem } from './problems/problem.js';
import { findSyncProblem } from './problems/server-problems.js';

export interface MemberCause {
  readonly member: number;
  readonly cause: string;
}

/** Null stands for "zkd cannot know". */
export interface MemberEvaluation {
  readonly id: number;
  /** It takes clients. */
  readonly serves: boolean | null;
  /** A write through it has just been committed by the leader. */
  readonly inSync: boolean | null;
  /** It has the data that a majority has. */
  readonly sameData: boolean | null;
  readonly problem: Problem | undefined;
}

export interface ReadinessResult {
  readonly ready: boolean;
  readonly causes: readonly MemberCause[];
  readonly leader: number | null;
  readonly dispute: Dispute | undefined;
  readonly evaluations: readonly MemberEvaluation[];
}

export interface ReadinessCriteria {
  /** What the members have to be; each includes the ones before. Repairs ask for less, so that they are not blocked. */
  readonly level?: 'in-sync' | 'same-data' | 'stable';
  /** Only these members count for `ready` and `causes`; all if absent. */
  readonly only?: readonly number[] | undefined;
}

export function evaluateReadiness(
  members: readonly MemberView[],
  { level = 'stable', only }: ReadinessCriteria = {},
): ReadinessResult {
  const leader = findLeader(members);
  const inSync = members.filter((member) => isInSync(member, leader, members));
  const voters = members.filter((member) => isVoter(member) && !member.change).length;
  const comparison = leader && compareData(leader, inSync, voters);
  const evaluations = members.map((member): MemberEvaluation => {
    const agreement = comparison?.agreements.get(member) ?? { sameData: null };
    const serves = servesClients(member);
    const dataProblem = level === 'in-sync' ? undefined : agreement.problem;
    const crashProblem = level === 'stable' ? findCrashProblem(member) : undefined;
    return {
      id: member.id,
      serves,
      inSync: inSync.includes(member) || evaluateUnverifiedSync(member, serves),
      sameData: agreement.sameData,
      problem: findSyncProblem(member, members) ?? dataProblem ?? crashProblem,
    };
  });
  const causes = evaluations.flatMap(({ id, problem }) =>
    problem && (only?.includes(id) ?? true) ? [{ member: id, cause: problem.cause }] : [],
  );
  return {
    ready: causes.length === 0 && members.length > 0,
    causes,
    leader: leader?.id ?? null,
    dispute: comparison?.dispute,
    evaluations,
  };
}

/** Returns `inSync` for a member without a successful check: null if it may be serving but could not be checked. */
function evaluateUnverifiedSync(member: MemberView, serves: boolean | null): false | null {
  const isUnchecked = !member.roundTrip || isAtConnectionLimit(member);
  return serves !== false && isUnchecked ? null : false;
}

function isInSync(member: MemberView, leader: MemberView | undefined, all: readonly MemberView[]): boolean {
  const { health } = member;
  if (!hasRoundTrip(member) || servesClients(member) === false) return false;
  if (member === leader) return true;
  if (health.status?.mode === 'leader' || (health.status?.mode === 'standalone' && all.length > 1)) return false;
  // The write proves that there is a leader, also if that one or this member hides its status.
  return !leader || health.epoch === null || effectiveEpoch(leader.health, health) === leader.health.epoch;
}

/** A running server that zkd cannot ask may serve others. */
function servesClients(member: MemberView): boolean | null {
  const { health, observed, isAttached, unreachableReason, otherNetworks = [] } = member;
  if (health.status) return health.status.mode !== null;
  if (member.external) return health.probeFailure === 'not-serving' ? false : null;
  if (observed?.container.state !== 'running' || !isAttached || health.probeFailure === 'not-serving') return false;
  if (hasBadCertificate(health)) return false;
  if (hasRoundTrip(member)) return true;
  const isClosed = health.probeFailure === 'closed' || health.probeFailure === 'port-closed';
  const mayBeClosedOnlyToZkd = isAtConnectionLimit(member) || unreachableReason !== null || otherNetworks.length > 0;
  return isClosed && !mayBeClosedOnlyToZkd ? false : null;
}
