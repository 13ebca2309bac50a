/**
 * Distinguishes a continuing crash loop from one whose cause may have been fixed. The engine's restart count alone does
 * not show the difference, because it includes all restarts since the last explicit start.
 */
import type { ObservedEnsemble } from '../observe/observe.js';
import { isCrashLoop } from './problems/container-problems.js';
import type { MemberView } from './member-view.js';

/**
 * Returns a function that reports, at every check, whether a member keeps crashing: it is in a crash loop and has
 * restarted again since the first check. Earlier failures do not count, because their cause may have been fixed. For
 * example, the disk may have free space again.
 */
export function watchCrashes({ members }: Pick<ObservedEnsemble, 'members'>): (member: MemberView) => boolean {
  const initialRestarts = new Map(
    [...members].flatMap(([id, { details }]) => (details ? [[id, details.restarts] as const] : [])),
  );
  return (member) => {
    const restarts = member.observed?.details?.restarts;
    if (restarts === undefined) return false;
    // An explicit start resets the engine's count.
    const first = Math.min(initialRestarts.get(member.id) ?? restarts, restarts);
    initialRestarts.set(member.id, first);
    return isCrashLoop(member) && restarts > first;
  };
}
