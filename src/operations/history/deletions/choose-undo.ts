/** Decides which deletion a user probably wants to undo, or finds that this is unclear. Pure. */
import { isWithin } from '../../../znodes/index.js';
import type { Deletion } from './deletion-list.js';
import { RETRY_WINDOW_MS } from './removal.js';

/** A session with at least this many separate deletions of single znodes is considered a normal application. */
const MIN_ROUTINE_DELETIONS = 3;
const MAX_ALTERNATIVES = 2;

export interface UndoChoice {
  /** The largest deletion of the period. */
  readonly deletion: Deletion;
  /** Other deletions that the user may want to undo instead, or that may be part of the same mistake. */
  readonly alternatives: readonly Deletion[];
  /** The number of additional alternatives that are not listed. They lie between the first and the last listed one. */
  readonly omitted: number;
}

/**
 * Chooses the deletion to undo from a list that is sorted by the last delete of each. Returns undefined if all
 * deletions look like the routine work of an application.
 */
export function chooseUndo(deletions: readonly Deletion[]): UndoChoice | undefined {
  const unusual = leaveOutRoutine(deletions);
  const deletion = unusual
    .filter(({ isListed }) => isListed)
    .sort((a, b) => a.starts[0].count - b.starts[0].count)
    .at(-1);
  if (!deletion) return undefined;
  // A recursive delete that was interrupted inside a queue looks like a consumer that processes a backlog.
  const backlogs = deletions.filter((candidate) => candidate.isBacklog && candidate.last.zxid < deletion.first.zxid);
  const others = deletions.filter(
    (candidate) => candidate !== deletion && (unusual.includes(candidate) || backlogs.includes(candidate)),
  );
  const alternatives = others.filter((other) => isAlternative(other, deletion));
  const earlier = alternatives.filter(({ first }) => first.zxid < deletion.first.zxid);
  const later = alternatives.filter(({ first }) => first.zxid > deletion.first.zxid);
  // The earliest deletion shows where a loop of commands has started.
  const [earliest, ...between] = earlier.toSorted((a, b) => Number(a.first.zxid - b.first.zxid));
  const listed = earliest ? [earliest, ...between.slice(-MAX_ALTERNATIVES)] : [];
  listed.push(...later.slice(-MAX_ALTERNATIVES));
  return { deletion, alternatives: listed, omitted: alternatives.length - listed.length };
}

/** Returns whether only the user can say which deletion to undo, or where it has started. */
export const isUnclear = ({ deletion, alternatives }: UndoChoice): boolean =>
  alternatives.length > 0 || deletion.starts.length > 1;

function leaveOutRoutine(deletions: readonly Deletion[]): Deletion[] {
  const isSingle = ({ first, isTree }: Deletion): boolean => first.count === 1 && !isTree;
  const singleCounts = new Map<bigint, number>();
  for (const { session } of deletions.filter(isSingle)) singleCounts.set(session, (singleCounts.get(session) ?? 0) + 1);
  const isHabit = (deletion: Deletion): boolean =>
    isSingle(deletion) && (singleCounts.get(deletion.session) ?? 0) >= MIN_ROUTINE_DELETIONS;
  return deletions.filter((deletion) => !deletion.isRoutine && !isHabit(deletion));
}

function isAlternative(other: Deletion, chosen: Deletion): boolean {
  // A session that only deletes its own znodes is unrelated to the mistake of another session.
  if (other.isOwn && !other.isTree && other.session !== chosen.session) return false;
  if (other.first.zxid < chosen.first.zxid) {
    // Before the period, only a first attempt to delete the same tree matters.
    if (!other.isListed && !isWithin(chosen.lastPath, other.lastPath)) return false;
    const isRecent = chosen.first.timeMs - other.last.timeMs <= RETRY_WINDOW_MS;
    const isOtherTree = other.isTree && !isWithin(other.lastPath, chosen.lastPath);
    // If the chosen deletion removed only znodes that are newer than the other deletion, the tree was rebuilt between
    // the two deletions.
    return isRecent && (isOtherTree || chosen.oldestZxid < other.last.zxid);
  }
  // The deleted tree has come back, so the chosen deletion may already have been undone.
  if (isWithin(chosen.lastPath, other.lastPath)) return true;
  return other.isTree || other.oldestZxid < chosen.first.zxid;
}
