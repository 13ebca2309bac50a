/** Decides which undos a history suggests, and in which order. Pure. */
import type { ChangeSummary } from './changes/latest-changes.js';
import type { RunSummary } from './changes/latest-runs.js';
import { chooseUndo, isUnclear, type UndoChoice } from './deletions/choose-undo.js';
import type { History } from './history.js';

export type UndoSuggestion =
  | { readonly kind: 'deletion'; readonly choice: UndoChoice }
  | { readonly kind: 'run'; readonly writes: RunSummary }
  | { readonly kind: 'change'; readonly writes: ChangeSummary };

/** Lists the undos for a history that has been read. A run precedes the deletion and changes that it may include. */
export function listUndoSuggestions(history: History): UndoSuggestion[] {
  const { latestChanges, latestRuns } = history;
  const choice = chooseDeletion(history);
  const deletionZxid = choice?.deletion.first.zxid ?? 0n;
  const starts = [deletionZxid, ...latestChanges.map(({ first }) => first.zxid)];
  // Most trees were filled by some run, so mere additions count only if nothing has happened since.
  const runs = latestRuns.filter(
    ({ hasOverwritten, last }) => hasOverwritten || starts.every((zxid) => zxid <= last.zxid),
  );
  const suggestRun = (writes: RunSummary): UndoSuggestion => ({ kind: 'run', writes });
  const newestFirst = runs.toReversed();
  return [
    ...newestFirst.filter(({ last }) => last.zxid >= deletionZxid).map(suggestRun),
    ...(choice ? [{ kind: 'deletion', choice } as const] : []),
    ...newestFirst.filter(({ last }) => last.zxid < deletionZxid).map(suggestRun),
    ...latestChanges.map((writes): UndoSuggestion => ({ kind: 'change', writes })),
  ];
}

function chooseDeletion({ deletions, deletesWithEphemerals, latestChanges }: History): UndoChoice | undefined {
  const choice = chooseUndo(
    deletions.filter(({ first, last }) => first.zxid !== last.zxid || !deletesWithEphemerals.has(first.zxid)),
  );
  if (!choice || isUnclear(choice)) return choice;
  // A `config apply` that removes keys is more than a deletion.
  const isPartOfChange = latestChanges.some(({ first }) => first.zxid === choice.deletion.first.zxid);
  return isPartOfChange ? undefined : choice;
}
