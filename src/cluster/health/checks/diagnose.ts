/** Collects all available facts about the members, for a report or for a decision about their data. */
import type { Engine } from '../../../engine/index.js';
import { findProblemInEvidence } from '../problems/container-problems.js';
import { requireFact, type ReadFact } from '../../../runtime/failed-reads.js';
import { NONE_EMPTIED } from './emptied.js';
import { gatherEvidence } from './evidence.js';
import { isHostGone } from '../../topology/lost-hosts.js';
import { findEmptiedMembers, hasVolumes } from './member-files.js';
import type { MemberView } from '../member-view.js';
import { isVoter } from '../../../servers/health/index.js';
import type { EnsembleView } from '../view.js';

/** Adds evidence from the logs and files of unhealthy members. */
export async function diagnoseMembers(
  engine: Engine,
  view: EnsembleView,
  readFact: ReadFact = requireFact,
): Promise<EnsembleView> {
  const [{ members }, emptied] = await Promise.all([
    gatherEvidence(engine, view),
    readFact(findEmptiedMembers(engine, view, false), NONE_EMPTIED),
  ]);
  const marked = members.map((member) =>
    emptied.members.some(({ id }) => id === member.id)
      ? { ...member, evidence: { logTail: [], myid: null, ...member.evidence, isEmptied: true } }
      : member,
  );
  return { ...view, members: marked };
}

/** Returns whether a member's files prevent its server from starting. Pure. */
const isUnloadable = (member: MemberView): boolean => findProblemInEvidence(member)?.remedy.action === 'rebuild';

/** Returns the voting members among {@link findLostMembers}. Pure. */
export const findLostVoters = (view: EnsembleView): number[] =>
  findLostMembers({ ...view, members: view.members.filter(isVoter) });

/**
 * Returns the members whose volumes or host are gone, whose data files are missing, or whose data cannot be loaded.
 * Pure.
 */
export function findLostMembers({ observed, members }: EnsembleView): number[] {
  const lost = members.filter((member) => {
    if (member.change || member.health.status?.mode) return false;
    if (isHostGone(observed, member.id)) return true;
    const hasRun = (member.observed?.container.state ?? 'created') !== 'created';
    if (!hasRun && !hasVolumes(observed, member.id)) return true;
    return member.evidence?.isEmptied === true || isUnloadable(member);
  });
  return lost.map(({ id }) => id);
}
