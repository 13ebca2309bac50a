/** Stores the result of comparing the members' data in the progress record, for later commands. */
import type { Engine } from '../../../engine/index.js';
import type { ProgressCheck } from './check-progress.js';
import { describeCluster } from '../status/describe.js';
import { hasCountedMismatch, type Member, type ViewOptions } from '../../../servers/health/index.js';
import type { MemberView } from '../member-view.js';
import { verifyMembers } from './verify.js';
import type { EnsembleView } from '../view.js';
import { addressOf, membersOf } from '../../observe/addresses.js';

/**
 * Adds the result of the comparison to the progress record in `check`: either the members whose data differs from the
 * majority's, or the zxid at which all voters have the same data.
 */
export function withComparison<Check extends ProgressCheck>(check: Check, members: readonly Member[] = []): Check {
  const { progress } = check;
  if (!progress) return check;
  const suspects = members.filter(({ sameData }) => sameData === false).map(({ id }) => id);
  if (suspects.length > 0) return { ...check, progress: { ...progress, suspects } };
  const voters = members.filter(({ role }) => role === 'participant');
  const agreedZxid = voters.every(({ sameData }) => sameData) ? voters[0]?.zxid : undefined;
  return agreedZxid ? { ...check, progress: { ...progress, agreedZxid, suspects: undefined } } : check;
}

/**
 * Compares the members' data if one of them has counted a digest mismatch. The comparison writes through each member.
 */
export async function compareIfMismatched(engine: Engine, view: EnsembleView, probe: ViewOptions): Promise<Member[]> {
  const { observed } = view;
  const hasMismatch = async ({ id, health }: MemberView): Promise<boolean> => {
    const member = membersOf(observed).find((candidate) => candidate.id === id);
    if (!member || health.status?.mode !== 'follower') return false;
    const address = await addressOf(engine, observed, member);
    return address !== undefined && hasCountedMismatch(address, probe);
  };
  const results = await Promise.all(view.members.map(hasMismatch));
  if (!results.includes(true)) return [];
  const verified = await verifyMembers(engine, view, probe);
  return [...describeCluster(verified, engine.endpoint, []).members];
}
