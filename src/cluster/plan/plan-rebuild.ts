/** Checks that the members to be rebuilt can copy their data from the other members. */
import { ZkdError } from '../../errors.js';
import { cmd, suggestsCommand, advice, type Suggestion } from '../../runtime/text/suggestion.js';
import { suggestFixes } from '../health/fixes/suggest-fixes.js';
import { findLostVoters } from '../health/checks/diagnose.js';
import { isVoter } from '../../servers/health/index.js';
import { evaluateReadiness } from '../health/readiness.js';
import type { EnsembleView } from '../health/view.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import type { Progress } from '../model/progress.js';

export interface Rebuild {
  readonly ids: readonly number[];
  /**
   * The quorum from which the data is copied. Undefined if there is no such quorum, and the user has chosen which
   * members keep their data.
   */
  readonly sources: readonly number[] | undefined;
  /** The members whose data differs from that of the quorum. */
  readonly differing?: readonly number[];
}

/**
 * Returns a warning if a rebuilt member has served different data. Its clients may not have seen the holder of a lock,
 * and as the leader it may have deleted the holder's znode on all members. A rebuild ends no session.
 */
export function describeLockRisk(
  name: string,
  { ids, sources = [], differing = [] }: Rebuild,
  progress: Progress | undefined,
): Suggestion | undefined {
  const diverged = ids.filter((id) => differing.includes(id) || progress?.suspects?.includes(id));
  const [source] = sources;
  if (diverged.length === 0 || source === undefined) return undefined;
  const endSessions = cmd`zkd cluster up ${name} --accept-data-loss --from-member ${source}`;
  return advice`Locks and elections of clients may have two holders, because ${formatMemberIds(diverged)} had different data. The rebuild ends no session. Afterwards, restart those clients, or end all sessions with a short outage: ${endSessions}`;
}

/**
 * Returns whether the members in `ids` may be rebuilt from the other members, although those do not form a quorum.
 * There are three conditions. No majority has shown which data is right. The other members do not have conflicting
 * data. At least one of them is a running voter that has data.
 */
export function mayKeepMinorityData(view: EnsembleView, ids: readonly number[]): boolean {
  const { evaluations, dispute } = evaluateReadiness(view.members);
  if (evaluations.some(({ sameData }) => sameData)) return false;
  const keptGroups = dispute?.groups.filter((group) => group.some((id) => !ids.includes(id))) ?? [];
  const unusable = [...ids, ...findLostVoters(view)];
  const running = view.members.filter((member) => isVoter(member) && member.observed?.container.state === 'running');
  return keptGroups.length < 2 && running.some(({ id }) => !unusable.includes(id));
}

export function noSourcesError(view: EnsembleView, ids: readonly number[]): ZkdError {
  const { name } = view.observed;
  const readiness = evaluateReadiness(view.members);
  const causes = readiness.causes.map(({ member, cause }) => `\n  member ${member}: ${cause}`).join('');
  const reason = 'the other members do not form a quorum that is in sync and has the same data';
  const fixes = suggestFixes(view, readiness).filter((fix) => readiness.dispute || !suggestsCommand(fix, '--rebuild'));
  return new ZkdError('refused', `Cannot rebuild ${formatMemberIds(ids)} of ensemble "${name}": ${reason}${causes}`, {
    suggestions: fixes.length > 0 ? fixes : [cmd`zkd cluster status ${name}`],
    details: { cluster: name, members: ids, causes: readiness.causes },
  });
}
